/**
 * Writes and compactions overtake reads that wait for the disk. Random faults seldom bring that
 * about, since most of them also stop the writes.
 */
import { KvClient, type OperationMix } from '../clients/kv-client.ts';
import { recovered } from './convergence.ts';
import type { Episode } from './episode.ts';

const READER: OperationMix = { readTxn: 4, read: 2, oldRead: 1 };
const WRITER: OperationMix = { put: 8, txn: 2, delete: 1, compact: 2 };
const KEYS = 6;
/** Too long for the value cache of a cramped member. */
const VALUE_BYTES = 800;
const SLOW_READ_PERMILLE = 150;
const DURATION_MS = 3000;

export const SLOW_READS: Episode = {
  name: 'slow reads',
  load: 'full',
  needs: { cramped: [true] },
  async run(run) {
    const { cluster, random } = run;
    await recovered(cluster);
    const state = run.state.fork(KEYS, VALUE_BYTES);
    const clients = [WRITER, WRITER, ...Array.from({ length: 8 }, () => READER)].map((mix) => {
      // Some give up while their read waits.
      const timeoutMs = random.pick([400, 3000, 3000]);
      return new KvClient({ thinkMs: 25, timeoutMs, mix }, run.clientPorts(state));
    });
    cluster.setSlowReads(SLOW_READ_PERMILLE);
    for (const client of clients) client.start();
    await cluster.pass(DURATION_MS);
    for (const client of clients) client.stop();
    await run.until('all responses', () => clients.every(({ isIdle }) => isIdle));
  },
};
