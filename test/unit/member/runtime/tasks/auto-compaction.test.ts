import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { ServerError } from '../../../../../src/member/cluster/server-error.ts';
import type { CompactionRetention } from '../../../../../src/member/config/compaction-retention.ts';
import {
  AutoCompaction,
  type AutoCompactionPorts,
} from '../../../../../src/member/runtime/tasks/auto-compaction.ts';
import { MvccError } from '../../../../../src/mvcc/index.ts';
import { SeededRandom } from '../../../../sim/seeded-random.ts';
import { SimScheduler } from '../../../../sim/sim-scheduler.ts';
import { RecordingLogger } from '../../../../support/fakes/recording-logger.ts';
import { periodicTasks } from '../../../../support/server/periodic.ts';

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;

/** A member whose revision grows by one a minute. Each compaction takes `tookMs`. */
function setUp(retention: CompactionRetention, { startRevision = 1, tookMs = 0 } = {}) {
  const scheduler = new SimScheduler(new SeededRandom(1));
  const logger = new RecordingLogger();
  const startMs = scheduler.monotonicMs();
  const minutes = (): number => (scheduler.monotonicMs() - startMs) / MINUTE_MS;
  const fixture = {
    isLeader: true,
    isIdle: false,
    error: undefined as MvccError | ServerError | undefined,
    /** Minute and revision of each compaction. */
    compactions: [] as [number, number][],
    logger,
  };
  const member = {
    store: {
      get currentRevision() {
        return startRevision + (fixture.isIdle ? 0 : Math.floor(minutes()));
      },
    },
    raft: {
      get isLeader() {
        return fixture.isLeader;
      },
    },
    propose: (kind: string, { revision }: { revision: number }, done: (out: object) => void) => {
      assert.equal(kind, 'compaction');
      fixture.compactions.push([Math.round(minutes() * 10) / 10, revision]);
      const { error } = fixture;
      scheduler.after(tookMs, () => done(error === undefined ? { response: {} } : { error }));
    },
  } as unknown as AutoCompactionPorts['member'];
  const tasks = periodicTasks(scheduler, logger);
  const compaction = new AutoCompaction(retention, {
    member,
    periodic: tasks,
    clock: scheduler,
    logger,
  });
  const passTo = async (endMinute: number): Promise<void> => {
    const endMs = startMs + endMinute * MINUTE_MS;
    scheduler.after(endMs - scheduler.monotonicMs(), () => undefined);
    while (scheduler.monotonicMs() < endMs) {
      // The next run is scheduled when the promise of the previous one settles.
      await setImmediate();
      await scheduler.step();
    }
  };
  compaction.start();
  return { fixture, tasks, passTo };
}

const periodic = (periodMs: number): CompactionRetention => ({ mode: 'periodic', periodMs });
const hours = (count: number): CompactionRetention => periodic(count * HOUR_MS);

describe('auto-compaction: periodic', () => {
  it('NODE-I20: 1h retention -> compacts hourly, to the revision of 66 minutes ago, as etcd does', async () => {
    const { fixture, tasks, passTo } = setUp(hours(1));
    await passTo(59.9);
    assert.deepEqual(fixture.compactions, []);
    await passTo(190);
    assert.deepEqual(fixture.compactions, [
      [60, 1],
      [120, 55],
      [180, 115],
    ]);
    tasks.stop();
  });

  it('24h retention -> compacts first after a day, then hourly', async () => {
    const { fixture, tasks, passTo } = setUp(hours(24));
    await passTo(24 * 60 - 1);
    assert.deepEqual(fixture.compactions, []);
    await passTo(26.5 * 60);
    assert.deepEqual(fixture.compactions, [
      [24 * 60, 1],
      [25 * 60, 55],
      [26 * 60, 115],
    ]);
    tasks.stop();
  });

  it('61m retention -> the first compaction is at the next six-minute sample', async () => {
    const { fixture, tasks, passTo } = setUp(periodic(61 * MINUTE_MS));
    await passTo(130);
    assert.deepEqual(fixture.compactions, [
      [66, 1],
      [126, 61],
    ]);
    tasks.stop();
  });

  it('10m retention -> compacts every ten minutes', async () => {
    const { fixture, tasks, passTo } = setUp(periodic(10 * MINUTE_MS));
    await passTo(31);
    assert.deepEqual(fixture.compactions, [
      [10, 1],
      [20, 10],
      [30, 20],
    ]);
    tasks.stop();
  });

  it('no writes -> one compaction, and no more until the revision advances', async () => {
    const { fixture, tasks, passTo } = setUp(hours(1), { startRevision: 50 });
    fixture.isIdle = true;
    await passTo(400);
    assert.deepEqual(fixture.compactions, [[60, 50]]);
    fixture.isIdle = false;
    await passTo(480);
    assert.deepEqual(fixture.compactions.slice(1), [[468, 452]]);
    tasks.stop();
  });

  it('a compaction fails -> retried after a tenth of the period', async () => {
    const { fixture, tasks, passTo } = setUp(hours(1));
    fixture.error = new ServerError('SERVER_TIMEOUT', 'request timed out');
    await passTo(67);
    assert.deepEqual(fixture.compactions, [
      [60, 1],
      [66, 1],
    ]);
    fixture.error = undefined;
    await passTo(140);
    assert.deepEqual(fixture.compactions.slice(2), [
      [72, 7],
      [132, 67],
    ]);
    assert.deepEqual(fixture.logger.lines.slice(0, 2), [
      {
        level: 'info',
        message: 'starting auto periodic compaction',
        fields: { revision: 1, 'compact-period': '1h0m0s' },
      },
      {
        level: 'warn',
        message: 'failed auto periodic compaction',
        fields: {
          revision: 1,
          'compact-period': '1h0m0s',
          'retry-interval': '6m0s',
          error: new ServerError('SERVER_TIMEOUT', 'request timed out'),
        },
      },
    ]);
    tasks.stop();
  });

  it('the revision is already compacted -> treated as success', async () => {
    const { fixture, tasks, passTo } = setUp(hours(1), { tookMs: 1500 });
    fixture.error = new MvccError('MVCC_COMPACTED', 'compacted');
    await passTo(70);
    assert.deepEqual(fixture.compactions, [[60, 1]]);
    assert.deepEqual(fixture.logger.lines.at(-1), {
      level: 'info',
      message: 'completed auto periodic compaction',
      fields: { revision: 1, 'compact-period': '1h0m0s', took: '1.5s' },
    });
    tasks.stop();
  });

  it('a follower only samples revisions; once elected, it compacts at the next sample', async () => {
    const { fixture, tasks, passTo } = setUp(hours(1));
    fixture.isLeader = false;
    await passTo(200);
    assert.deepEqual(fixture.compactions, []);
    fixture.isLeader = true;
    await passTo(265);
    assert.deepEqual(fixture.compactions, [
      [204, 139],
      [264, 199],
    ]);
    tasks.stop();
  });

  it('a re-elected leader -> uses the samples that it took as a follower', async () => {
    const { fixture, tasks, passTo } = setUp(hours(1));
    await passTo(61);
    fixture.isLeader = false;
    await passTo(121);
    fixture.isLeader = true;
    await passTo(127);
    assert.deepEqual(fixture.compactions, [
      [60, 1],
      [126, 61],
    ]);
    tasks.stop();
  });

  it('a stop -> no further compaction, and the one in flight is not logged as completed', async () => {
    const { fixture, tasks, passTo } = setUp(hours(1), { tookMs: MINUTE_MS });
    await passTo(60.5);
    tasks.stop();
    await passTo(300);
    assert.deepEqual(fixture.compactions, [[60, 1]]);
    assert.equal(fixture.logger.lines.length, 1);
  });
});

describe('auto-compaction: revision', () => {
  it('compacts every five minutes, and keeps the configured number of revisions', async () => {
    const { fixture, tasks, passTo } = setUp({ mode: 'revision', revisions: 7 });
    await passTo(16);
    assert.deepEqual(fixture.compactions, [
      [10, 4],
      [15, 9],
    ]);
    assert.deepEqual(fixture.logger.lines.slice(0, 2), [
      {
        level: 'info',
        message: 'starting auto revision compaction',
        fields: { revision: 4, 'revision-compaction-retention': 7 },
      },
      {
        level: 'info',
        message: 'completed auto revision compaction',
        fields: { revision: 4, 'revision-compaction-retention': 7, took: '0s' },
      },
    ]);
    tasks.stop();
  });

  it('no new revisions, or on a follower -> no compaction', async () => {
    const { fixture, tasks, passTo } = setUp(
      { mode: 'revision', revisions: 10 },
      { startRevision: 30 },
    );
    fixture.isIdle = true;
    await passTo(31);
    assert.deepEqual(fixture.compactions, [[5, 20]]);
    fixture.isIdle = false;
    fixture.isLeader = false;
    await passTo(60);
    assert.equal(fixture.compactions.length, 1);
    tasks.stop();
  });

  it('a compaction fails -> retried after five minutes', async () => {
    const { fixture, tasks, passTo } = setUp({ mode: 'revision', revisions: 7 });
    fixture.error = new ServerError('SERVER_TIMEOUT', 'request timed out');
    fixture.isIdle = false;
    await passTo(16);
    assert.deepEqual(fixture.compactions, [
      [10, 4],
      [15, 9],
    ]);
    assert.equal(fixture.logger.lines.at(-1)?.message, 'failed auto revision compaction');
    assert.equal(fixture.logger.lines.at(-1)?.fields['retry-interval'], '5m0s');
    tasks.stop();
  });
});
