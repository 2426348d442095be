import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { BackendError } from '../../../../../src/base/ports/backend.ts';
import { Alarms } from '../../../../../src/member/cluster/alarms.ts';
import { ServerError } from '../../../../../src/member/cluster/server-error.ts';
import {
  CorruptionMonitor,
  type MonitoredMember,
} from '../../../../../src/member/runtime/corruption/corruption-monitor.ts';
import type { StoreHash } from '../../../../../src/mvcc/index.ts';
import { AlarmAction, type AlarmRequest, AlarmType } from '../../../../../src/pb/index.ts';
import { SeededRandom } from '../../../../sim/seeded-random.ts';
import { SimScheduler } from '../../../../sim/sim-scheduler.ts';
import { RecordingLogger } from '../../../../support/fakes/recording-logger.ts';
import { clusterOf } from '../../../../support/server/hash-comparison.ts';
import { periodicTasks } from '../../../../support/server/periodic.ts';

const OWN: StoreHash = {
  hash: 7,
  revision: 10,
  currentRevision: 10,
  compactRevision: 5,
  isComparable: true,
};
const COMPACTION = { hash: 7, revision: 5, compactRevision: 2, isComparable: true };

/** Member 1, the leader of three. Its peers respond to every hash request with `hash`. */
function setUp(hash: number, intervals: { state?: number; compactions?: number }) {
  const scheduler = new SimScheduler(new SeededRandom(1));
  const logger = new RecordingLogger();
  const alarms = new Alarms({ put: () => undefined, remove: () => undefined });
  const fixture = {
    isLeader: true,
    fails: false,
    asked: 0,
    proposed: [] as AlarmRequest[],
    fatal: [] as unknown[],
    own: (): Promise<StoreHash> => Promise.resolve(OWN),
  };
  const member = {
    alarms,
    cluster: clusterOf(3),
    store: { hashKv: () => fixture.own(), compactionHashes: [COMPACTION] },
    raft: {
      get isLeader() {
        return fixture.isLeader;
      },
    },
    linearizable: ({ run }: { run: () => void }) => run(),
    propose: (kind: string, request: AlarmRequest, done: (outcome: object) => void) => {
      assert.equal(kind, 'alarm');
      fixture.proposed.push(request);
      if (!fixture.fails) alarms.activate(request.memberID, request.alarm);
      done(fixture.fails ? { error: new ServerError('SERVER_TIMEOUT', 'late') } : {});
    },
  };
  const { revision, ...compaction } = COMPACTION;
  const peerHash = { ...compaction, hash, currentRevision: revision, hashRevision: revision };
  const periodic = periodicTasks(scheduler, logger, (error) => fixture.fatal.push(error));
  const monitor = new CorruptionMonitor(
    {
      corruptCheckTimeMs: intervals.state ?? 0,
      compactHashCheckTimeMs: intervals.compactions ?? 0,
      requestTimeoutMs: 7000,
    },
    member as unknown as MonitoredMember,
    {
      periodic,
      logger,
      remoteHashes: {
        hashAt: (_url, asked) => {
          fixture.asked++;
          const { revision: at } = asked;
          return Promise.resolve(
            at === OWN.revision ? { ...OWN, hash, hashRevision: at } : peerHash,
          );
        },
      },
    },
  );
  monitor.start();
  const pass = async (ms: number): Promise<void> => {
    const endMs = scheduler.monotonicMs() + ms;
    scheduler.after(ms, () => undefined);
    while (scheduler.monotonicMs() < endMs) {
      await scheduler.step();
      await new Promise((resolve) => setImmediate(resolve));
    }
  };
  return { fixture, periodic, pass, logger, alarms };
}

const alarm = (memberID: bigint): AlarmRequest => ({
  action: AlarmAction.ACTIVATE,
  memberID,
  alarm: AlarmType.CORRUPT,
});

describe('corruption monitor', () => {
  it('CORRUPT-I5: the leader checks at every interval, and does not raise an active alarm again', async () => {
    const { fixture, pass, periodic, logger } = setUp(8, { state: 1000 });
    assert.deepEqual(logger.lines[0], {
      level: 'info',
      message: 'enabled corruption checking',
      fields: { 'local-member-id': '1', interval: '1s' },
    });
    await pass(3500);
    assert.deepEqual([fixture.asked, fixture.proposed], [6, [alarm(2n)]]);
    periodic.stop();
    await pass(3500);
    assert.equal(fixture.asked, 6);
  });

  it('an interval of hours -> logged as Go prints durations', () => {
    const { logger } = setUp(8, { state: 6 * 3_600_000 });
    assert.equal(logger.lines[0]?.fields?.['interval'], '6h0m0s');
  });

  it('CORRUPT-I5: compaction hashes differ -> an alarm for the member that disagrees with the majority', async () => {
    const { fixture, pass } = setUp(8, { compactions: 1000 });
    await pass(2500);
    assert.deepEqual(fixture.proposed, [alarm(1n)]);
  });

  it('CORRUPT-I5: on a follower, or with the checks disabled -> no hash requests', async () => {
    const follower = setUp(8, { state: 1000, compactions: 1000 });
    follower.fixture.isLeader = false;
    for (const { fixture, pass } of [follower, setUp(8, {}), setUp(8, { state: -1 })]) {
      await pass(5000);
      assert.deepEqual([fixture.asked, fixture.proposed], [0, []]);
    }
  });

  it('the alarm proposal fails -> the next check raises the alarm', async () => {
    const { fixture, pass, alarms } = setUp(8, { state: 1000 });
    fixture.fails = true;
    await pass(1500);
    fixture.fails = false;
    await pass(1000);
    assert.equal(fixture.proposed.length, 2);
    assert.ok(alarms.has(2n, AlarmType.CORRUPT));
  });

  it('checks do not overlap; a stop during a check -> no alarm', async () => {
    const { fixture, pass, periodic } = setUp(8, { state: 1000 });
    let resolveHash: (hash: StoreHash) => void = () => undefined;
    let asked = 0;
    fixture.own = () => {
      asked++;
      return new Promise((resolve) => {
        resolveHash = resolve;
      });
    };
    await pass(5500);
    assert.equal(asked, 1);
    fixture.own = () => Promise.resolve(OWN);
    periodic.stop();
    resolveHash(OWN);
    await pass(100);
    assert.deepEqual([fixture.asked, fixture.proposed, fixture.fatal], [2, [], []]);
  });

  it('a corrupt backend -> fatal; any other error -> logged, and the checks continue', async () => {
    const { fixture, pass, logger } = setUp(7, { state: 1000 });
    fixture.own = () => Promise.reject(new ServerError('SERVER_TIMEOUT', 'late'));
    await pass(1500);
    assert.deepEqual(logger.warnings, ['ServerError: late']);
    const corrupt = new BackendError('BACKEND_CORRUPT', 'damaged');
    fixture.own = () => Promise.reject(corrupt);
    await pass(1000);
    assert.deepEqual(fixture.fatal, [corrupt]);
  });
});
