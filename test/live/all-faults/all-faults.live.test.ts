// run: with threads

/**
 * The history of real clients under every kind of fault, checked as the simulator's is. Node.js
 * starts files in the order of their names, and this long one should be the first of its pass.
 */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { SeededRandom } from '../../sim/seeded-random.ts';
import { liveSkipReason } from '../../support/processes.ts';
import { TIMEOUT_MS, until } from '../../support/until.ts';
import { Clients } from './clients.ts';
import { FAULTS, injectFault } from './faults.ts';
import { Testbed, testbedSkipReason } from './testbed.ts';

const SEED = Number(process.env['LIVE_SEED'] ?? 1);
assert.ok(Number.isSafeInteger(SEED), 'LIVE_SEED must be an integer');
/** Fixed, so that a new cluster does not change the faults of the others. */
const SEED_STRIDE = 3;

const CLUSTERS = [
  { name: 'three members', kinds: ['etcd-ts', 'etcd-ts', 'etcd-ts'] },
  { name: 'five members', kinds: ['etcd-ts', 'etcd-ts', 'etcd-ts', 'etcd-ts', 'etcd-ts'] },
  { name: 'two members and one of etcd', kinds: ['etcd-ts', 'etcd-ts', 'etcd'] },
  {
    name: 'a gRPC proxy before three members',
    kinds: ['etcd-ts', 'etcd-ts', 'etcd-ts'],
    hasProxy: true,
  },
] as const;
/** 7 MB, where the value cache has 4 MiB. */
const DATA_KEYS = 2000;
const OWN_FLAGS = [
  '--memory-budget=256MiB',
  '--connection-threads=2',
  '--snapshot-catchup-entries=100',
];
const INTERVALS_MS = { put: 100, large: 2000, lease: 500, compaction: 4000 };
/** Longer than an election takes. */
const FAULT_MS = 3500;
const FAULT_PAUSE_MS = 500;
/** A busy machine runs the load for longer, until it has these. They imply the minimums below. */
const SUCCESSES_MIN = {
  'hot read': 500,
  'hot write': 150,
  put: 150,
  page: 15,
  'large value': 5,
  lease: 25,
  compaction: 2,
};
const OPERATIONS_MIN = 1000;
const WATCH_EVENTS_MIN = DATA_KEYS + 200;

const withoutTestbed = testbedSkipReason();

for (const [at, { name, kinds, ...options }] of CLUSTERS.entries()) {
  const needsEtcd = kinds.some((kind) => kind === 'etcd');
  const skip = withoutTestbed === false ? needsEtcd && liveSkipReason('etcd') : withoutTestbed;
  it(`${name}, every fault -> operations, watches and leases keep their guarantees`, {
    skip,
  }, async (t) => {
    const random = new SeededRandom(SEED * SEED_STRIDE + at);
    const flags = ['--snapshot-count=200'];
    const testbed = new Testbed({ kinds, flags, ownFlags: OWN_FLAGS, hasAuth: false, ...options });
    const clients = new Clients(testbed, {
      random: random.fork(),
      dataKeys: DATA_KEYS,
      intervalsMs: INTERVALS_MS,
    });
    // A runner's timeout must not leave paused members or a hung device.
    const abort = (): void => void testbed.dispose().finally(() => process.exit(1));
    process.once('SIGTERM', abort);
    t.after(() => {
      process.off('SIGTERM', abort);
      return Promise.all([clients.stop(), testbed.dispose()]);
    });
    await testbed.start();
    await clients.start();

    const log = (line: string): void =>
      t.diagnostic(`revision ${clients.recording.revision}: ${line}`);
    for (const fault of random.shuffle(FAULTS)) {
      await injectFault(testbed, fault, {
        random,
        victims: testbed.members,
        durationMs: FAULT_MS,
        log,
      });
      await sleep(FAULT_PAUSE_MS);
      clients.checkErrors();
    }
    await until(
      () => `enough operations, not ${JSON.stringify(clients.counts)}`,
      () =>
        Object.entries(SUCCESSES_MIN).every(
          ([activity, min]) => (clients.counts[activity]?.succeeded ?? 0) >= min,
        ),
      2 * TIMEOUT_MS,
    );

    const verified = await clients.verify();
    t.diagnostic(`seed ${SEED}, verified: ${JSON.stringify(verified)}`);
    assert.ok(verified.operations >= OPERATIONS_MIN, 'too few operations');
    assert.ok(verified.watchEvents >= WATCH_EVENTS_MIN, 'too few watch events');
    assert.ok(verified.expiries > 0, 'no lease has expired');
  });
}
