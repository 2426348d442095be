// run: alone, with threads
// It runs six clusters at once, and times their faults.

/**
 * Many kinds of clients go through the same faults on etcd and on etcd-ts, and none may fare worse
 * on etcd-ts. `LIVE_MATRIX=more` runs the further rounds, with other combinations of their options.
 */
import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { after, before, describe, it } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { freezableDiskSkipReason } from '../../support/faults/freezable-disk.ts';
import { networkSkipReason } from '../../support/faults/switched-network.ts';
import { buildGoClient, goSkipReason } from '../../support/go-client.ts';
import { nginxSkipReason } from '../../support/matrix/nginx.ts';
import {
  type Cell,
  CLUSTER_LOGINS,
  missingPairs,
  nameOf,
  OPTIONS,
  ROUNDS_MAX,
  sceneOf,
} from '../../support/matrix/options.ts';
import { breachesOf, type Report } from '../../support/matrix/rule.ts';
import { Testbed } from '../../support/matrix/testbed.ts';
import { liveSkipReason, temporaryFolder } from '../../support/processes.ts';

const [FIRST_ROUND, ROUNDS] = process.env['LIVE_MATRIX'] === 'more' ? [1, ROUNDS_MAX] : [0, 1];
/** Time for the clients to reach their other endpoints, and for busy watchers to get events. */
const WARM_UP_MS = 2000;

/** Like `Promise.all`, but leaves nothing running when it rejects. */
async function settleAll<T>(promises: readonly Promise<T>[]): Promise<T[]> {
  await Promise.allSettled(promises);
  return Promise.all(promises);
}

it('the first round of the matrix has every pair of options that can work', () => {
  const cells = OPTIONS.fault.flatMap((fault) =>
    CLUSTER_LOGINS.flatMap((login) => sceneOf(0, fault, login).cells),
  );
  // A gRPC proxy cannot pass on the identity in a client's certificate.
  assert.deepEqual(missingPairs(cells), [
    'route=etcd-proxy login=certificate',
    'route=etcd-ts-proxy login=certificate',
  ]);
});

const skip = [
  liveSkipReason('etcd'),
  goSkipReason(),
  nginxSkipReason(),
  networkSkipReason(),
  freezableDiskSkipReason(),
].find((reason) => reason !== false);

describe('no client fares worse than on etcd', { skip: skip ?? false }, () => {
  const testbeds: Testbed[] = [];
  let folder: string;
  let program: string;

  before(async () => {
    folder = temporaryFolder();
    program = await buildGoClient(folder, 'matrix');
    for (const login of CLUSTER_LOGINS)
      testbeds.push(new Testbed('etcd', login), new Testbed('etcd-ts', login));
    await settleAll(testbeds.map((testbed) => testbed.start()));
  });
  after(async () => {
    await settleAll(testbeds.map((testbed) => testbed.dispose()));
    rmSync(folder, { recursive: true });
  });

  /** All clusters take each step together, so that no start of clients disturbs a fault. */
  async function findBreaches(round: number, fault: Cell['fault']): Promise<string[]> {
    const sceneAt = ({ login }: Testbed) => sceneOf(round, fault, login);
    await settleAll(testbeds.map((testbed) => testbed.prepare(program, sceneAt(testbed))));
    await sleep(WARM_UP_MS);
    const reports = await settleAll(testbeds.map((testbed) => testbed.play(sceneAt(testbed))));
    return CLUSTER_LOGINS.flatMap((login, pair) => {
      const [etcd = [], own = []] = reports.slice(2 * pair);
      return sceneOf(round, fault, login).cells.flatMap((cell, at) =>
        breachesOf(cell, etcd[at] as Report, own[at] as Report).map(
          (breach) => `${nameOf(cell)}: ${breach}`,
        ),
      );
    });
  }

  for (let round = FIRST_ROUND; round < ROUNDS; round++) {
    for (const fault of OPTIONS.fault) {
      it(`${fault}, round ${round + 1}`, async () => {
        const breaches = await findBreaches(round, fault);
        assert.ok(breaches.length === 0, breaches.join('\n'));
      });
    }
  }
});
