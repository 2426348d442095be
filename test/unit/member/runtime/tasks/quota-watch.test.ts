import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  QuotaWatch,
  type QuotaWatchPorts,
} from '../../../../../src/member/runtime/tasks/quota-watch.ts';
import type { VisitUsage } from '../../../../../src/mvcc/usage/key-usage.ts';
import { noUsage } from '../../../../../src/mvcc/usage/key-usage.ts';
import { SeededRandom } from '../../../../sim/seeded-random.ts';
import { SimScheduler } from '../../../../sim/sim-scheduler.ts';
import { RecordingLogger } from '../../../../support/fakes/recording-logger.ts';
import { periodicTasks } from '../../../../support/server/periodic.ts';

const QUOTA = 1_000_000;

interface Fixture {
  totalBytes: number;
  inUseBytes: number;
  keys: [key: string, liveBytes: number, historyBytes?: number][];
  walks: number;
  /** `walkUsage` blocks until this resolves. */
  walkEnd: Promise<void>;
}

function setUp(
  start: Partial<Fixture> = {},
  quotaBackendBytes = QUOTA,
  rollbackSize?: { bytes: number },
) {
  const scheduler = new SimScheduler(new SeededRandom(1));
  const logger = new RecordingLogger();
  const fixture: Fixture = {
    totalBytes: 0,
    inUseBytes: 0,
    keys: [],
    walks: 0,
    walkEnd: Promise.resolve(),
    ...start,
  };
  const member = {
    size: fixture,
    quota: { bytes: quotaBackendBytes },
    store: {
      async walkUsage(visit: VisitUsage): Promise<boolean> {
        fixture.walks++;
        await fixture.walkEnd;
        for (const [key, liveBytes, historyBytes = 0] of fixture.keys)
          visit(Buffer.from(key), { ...noUsage(), keys: 1, liveBytes, historyBytes }, true);
        return true;
      },
    },
  } as unknown as QuotaWatchPorts['member'];
  const periodic = periodicTasks(scheduler, logger);
  const watch = new QuotaWatch({ member, periodic, logger, rollbackSize });
  const pass = async (ms: number): Promise<void> => {
    const endMs = scheduler.monotonicMs() + ms;
    scheduler.after(ms, () => undefined);
    while (scheduler.monotonicMs() < endMs) await scheduler.step();
    await scheduler.step();
  };
  /** Moves the size through `percents` of the quota, and returns the warnings, such as `80 %`. */
  const warningsAt = async (...percents: number[]): Promise<(string | undefined)[]> => {
    const from = logger.lines.length;
    for (const percent of percents) {
      fixture.totalBytes = (percent / 100) * QUOTA;
      fixture.inUseBytes = fixture.totalBytes;
      await pass(6000);
    }
    return logger.lines.slice(from).map(({ message }) => /\d+ %/.exec(message)?.[0]);
  };
  return { fixture, periodic, watch, logger, pass, warningsAt };
}

describe('quota watch: thresholds', () => {
  it('below 80 % -> no warning and no key scan', async () => {
    const { watch, periodic, fixture, warningsAt } = setUp();
    watch.start();
    assert.deepEqual(await warningsAt(0, 50, 79.9), []);
    assert.equal(fixture.walks, 0);
    periodic.stop();
  });

  it('the size grows -> one warning at 80 %, and one at 95 %', async () => {
    const { watch, periodic, fixture, warningsAt } = setUp();
    watch.start();
    assert.deepEqual(await warningsAt(79, 80, 85, 94, 95, 99, 120, 120), ['80 %', '95 %']);
    assert.equal(fixture.walks, 2);
    periodic.stop();
  });

  it('a trial period -> the size on etcd has warnings of its own, also between two checks', async () => {
    const rollbackSize = { bytes: 0.8 * QUOTA };
    const { watch, periodic, logger, warningsAt } = setUp({}, QUOTA, rollbackSize);
    watch.start();
    assert.match(logger.lines[0]?.message ?? '', /^after a rollback to etcd.* 80 %/);
    assert.deepEqual(await warningsAt(50, 80), ['80 %']);
    rollbackSize.bytes = QUOTA;
    watch.checkRollback();
    assert.match(logger.lines.at(-1)?.message ?? '', /^after a rollback to etcd.* 95 %/);
    periodic.stop();
  });

  it('from below 80 % to above 95 % at once -> one warning', async () => {
    const { watch, periodic, warningsAt } = setUp();
    watch.start();
    assert.deepEqual(await warningsAt(10, 97, 97), ['95 %']);
    periodic.stop();
  });

  it('a warning repeats only after the size has dropped 5 % below its threshold', async () => {
    const { watch, periodic, warningsAt } = setUp();
    watch.start();
    assert.deepEqual(await warningsAt(81, 79, 81, 76, 82), ['80 %']);
    assert.deepEqual(await warningsAt(74, 81), ['80 %']);
    assert.deepEqual(await warningsAt(96, 89, 96), ['95 %', '95 %']);
    periodic.stop();
  });

  it('above a threshold at the start -> warns immediately', async () => {
    const { watch, periodic, logger, pass } = setUp({ totalBytes: 0.9 * QUOTA });
    watch.start();
    await pass(1);
    assert.equal(logger.lines.length, 1);
    periodic.stop();
  });

  it('no quota -> no warning', async () => {
    const { watch, periodic, warningsAt } = setUp({}, -1);
    watch.start();
    assert.deepEqual(await warningsAt(500), []);
    periodic.stop();
  });

  it('the next threshold is crossed during the key scan -> its warning follows the first', async () => {
    const { watch, periodic, fixture, logger, warningsAt } = setUp();
    let end = (): void => {};
    fixture.walkEnd = new Promise((resolve) => {
      end = resolve;
    });
    watch.start();
    assert.deepEqual(await warningsAt(81, 96), []);
    assert.equal(fixture.walks, 1);
    end();
    assert.deepEqual(await warningsAt(96), ['80 %', '95 %']);
    assert.equal(logger.lines.length, 2);
    periodic.stop();
  });

  it('a stop during the key scan -> no warning', async () => {
    const { watch, periodic, fixture, warningsAt } = setUp();
    let end = (): void => {};
    fixture.walkEnd = new Promise((resolve) => {
      end = resolve;
    });
    watch.start();
    await warningsAt(81);
    periodic.stop();
    end();
    assert.deepEqual(await warningsAt(99), []);
  });
});

describe('quota watch: content of the warning', () => {
  const large = { totalBytes: 850_000, inUseBytes: 850_000 };
  const hintOf = async (start: Partial<Fixture>): Promise<unknown> => {
    const { watch, periodic, logger, pass } = setUp(start);
    watch.start();
    await pass(1);
    periodic.stop();
    return logger.lines.at(-1)?.fields['hint'];
  };

  it('has the sizes, the quota and the largest prefixes, with control characters escaped', async () => {
    const { watch, periodic, logger, pass } = setUp({
      ...large,
      inUseBytes: 840_000,
      keys: [
        ['a/\n', 400_000, 100_000],
        ['b', 1000],
        ['\x01/', 200_000],
      ],
    });
    watch.start();
    await pass(1);
    periodic.stop();
    assert.deepEqual(logger.lines, [
      {
        level: 'warn',
        message: 'database size has reached 80 % of the quota',
        fields: {
          'current-db-size-bytes': 850_000,
          'current-db-size': '850 kB',
          'current-db-size-in-use-bytes': 840_000,
          'current-db-size-in-use': '840 kB',
          'quota-size-bytes': 1_000_000,
          'quota-size': '1.0 MB',
          'largest-prefixes': [
            { prefix: 'a/', keys: 1, bytes: 500_000, size: '500 kB', 'history-bytes': 100_000 },
            { prefix: '\\x01/', keys: 1, bytes: 200_000, size: '200 kB', 'history-bytes': 0 },
            { prefix: '* (others)', keys: 1, bytes: 1000, size: '1.0 kB', 'history-bytes': 0 },
          ],
          hint: 'delete keys, then compact and defragment; or raise --quota-backend-bytes on all members',
        },
      },
    ]);
  });

  it('much space is reclaimable -> advises defragmentation', async () => {
    assert.equal(
      await hintOf({ ...large, inUseBytes: 300_000 }),
      'defragment this member: that frees about 550 kB',
    );
  });

  it('much of the data is history -> advises compaction', async () => {
    assert.equal(
      await hintOf({ ...large, keys: [['a', 200_000, 600_000]] }),
      'compact, then defragment: 75 % of the data is history (see --auto-compaction-retention)',
    );
  });
});
