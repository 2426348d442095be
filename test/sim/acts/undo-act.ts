/** The operator undoes a mistake under machine faults, while a client writes to the same keys. */
import assert from 'node:assert/strict';
import { fromLatin1, latin1 } from '../../../src/base/bytes.ts';
import { Undo } from '../../../src/etcdutl/restore/undo.ts';
import { RpcError } from '../../../src/grpc/index.ts';
import { KVService } from '../../../src/pb/index.ts';
import type { Session } from '../../../src/server/client/session.ts';
import { historyByRanges, keysAt } from '../history-by-ranges.ts';
import { ClientConnection } from '../network/client-connection.ts';
import { ProcessTime } from '../process-time.ts';
import { recovered } from '../run/convergence.ts';
import type { Episode } from '../run/episode.ts';
import type { Run } from '../run/run.ts';
import { USUAL_LIMITS } from '../run/traits.ts';

const { Put, DeleteRange } = KVService.methods;
const CALL_MS = 2000;
/** Longer than a request that timed out can stay in flight. */
const SETTLE_MS = 10_000;
/** The mistake deletes `a` to `d`, and overwrites the others. Under faults the client never writes `a`. */
const NAMES = ['a', 'b', 'c', 'd', 'e', 'f', 'g', 'h'];
const OPTIONS = {
  applies: true,
  deletesNew: false,
  outlivesLeases: false,
  report: () => undefined,
};

export const UNDO_ACT: Episode = {
  name: 'undo beside a writer',
  load: 'own',
  needs: { ...USUAL_LIMITS, reclaims: [false] },
  async run(run) {
    const { cluster, random } = run;
    run.restartsMachines = true;
    const session = connect(run);
    const prefix = fromLatin1(`_undo/${cluster.time.nowMs}/`);
    const keyOf = (name: string) => fromLatin1(latin1(prefix) + name);
    const put = (name: string, value: string) =>
      session.call(Put, { key: keyOf(name), value: fromLatin1(value) });
    const undo = new Undo(session, historyByRanges(session, prefix), prefix);
    const values = async () =>
      new Map(
        [...(await cluster.settled(keysAt(session, prefix, 0)))].map(([key, { value }]) => [
          key.slice(-1),
          latin1(value),
        ]),
      );

    await cluster.settled(Promise.all(NAMES.map((name) => put(name, 'good'))));
    const lower = await cluster.settled(undo.currentRevision());
    await cluster.settled(session.call(DeleteRange, { key: keyOf('a'), rangeEnd: keyOf('e') }));
    await cluster.settled(Promise.all(NAMES.slice(4).map((name) => put(name, 'bad'))));
    const range = { lower, upper: await cluster.settled(undo.currentRevision()) };

    const written = new Map<string, 'acknowledged' | 'unknown'>();
    await run.underFaults(async () => {
      for (const name of run.random.shuffle(NAMES.slice(1)).slice(0, 4)) {
        written.set(name, 'unknown');
        cluster.control.after(random.below(random.pick([5, 100, 2000])), () => {
          void put(name, 'later').then(() => written.set(name, 'acknowledged'), rethrowUnlessRpc);
        });
      }
      for (let runs = 0; runs < 3; runs++) {
        void undo.run(range, OPTIONS).catch(rethrowUnlessRpc);
        await cluster.pass(random.below(1500));
      }
    });
    await cluster.pass(SETTLE_MS);
    await recovered(cluster);

    await cluster.settled(undo.run(range, OPTIONS));
    const undone = await values();
    for (const name of NAMES) {
      const outcome = written.get(name);
      if (outcome === 'unknown' && undone.get(name) === 'later') continue;
      assert.equal(
        undone.get(name),
        outcome === 'acknowledged' ? 'later' : 'good',
        `key ${name} after the undo`,
      );
    }
    await cluster.settled(session.call(DeleteRange, { key: keyOf('a') }));
    await cluster.settled(undo.run(range, OPTIONS));
    undone.delete('a');
    assert.deepEqual(await values(), undone, 'a repeated undo has changed keys');
  },
};

function rethrowUnlessRpc(error: unknown): void {
  if (!(error instanceof RpcError)) throw error;
}

/** Each call goes to the current leader over the simulated network. */
function connect({ cluster, random }: Run): Pick<Session, 'call'> {
  const host = cluster.network.join(`undo-${cluster.time.nowMs}`, new ProcessTime(cluster.time));
  return {
    call: ({ path, request, response }, fields) =>
      new Promise((resolve, reject) => {
        const connection = new ClientConnection(
          cluster.network,
          host,
          cluster.leaders[0]?.host ?? random.pick(cluster.hosts),
        );
        const cancel = connection.unary(
          { path, bytes: request.encode(request.create(fields)) },
          (outcome) => {
            if (outcome.kind === 'answered') resolve(response.decode(outcome.response));
            else
              reject(
                new RpcError(
                  'Unavailable',
                  outcome.kind === 'failed' ? outcome.failure.message : outcome.kind,
                ),
              );
          },
        );
        cluster.control.after(CALL_MS, cancel);
      }),
  };
}
