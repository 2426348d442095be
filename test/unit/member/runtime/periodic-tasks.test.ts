import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { InvariantError } from '../../../../src/base/assert.ts';
import { BackendError } from '../../../../src/base/ports/backend.ts';
import { PeriodicTasks } from '../../../../src/member/runtime/periodic-tasks.ts';
import { SeededRandom } from '../../../sim/seeded-random.ts';
import { SimScheduler } from '../../../sim/sim-scheduler.ts';
import { RecordingLogger } from '../../../support/fakes/recording-logger.ts';

function setUp() {
  const scheduler = new SimScheduler(new SeededRandom(1));
  const logger = new RecordingLogger();
  const fatal: unknown[] = [];
  const member = { store: {}, fatal: (error: unknown) => void fatal.push(error) };
  const periodic = new PeriodicTasks({
    member,
    currentStore: () => member.store,
    scheduler,
    clock: scheduler,
    logger,
  });
  const startMs = scheduler.monotonicMs();
  /** The second at which each run of `slow` began. */
  const starts: number[] = [];
  const slow = {
    purpose: 'work',
    intervalMs: 2000,
    run() {
      starts.push(Math.round((scheduler.monotonicMs() - startMs) / 1000));
      return new Promise<void>((resolve) => scheduler.after(3000, resolve));
    },
  };
  const pass = async (ms: number) => {
    const endMs = scheduler.monotonicMs() + ms;
    scheduler.after(ms, () => undefined);
    while (scheduler.monotonicMs() < endMs) await scheduler.step();
  };
  const logged = () => logger.lines.map(({ message }) => message);
  return { periodic, logger, member, fatal, slow, starts, pass, logged };
}

const failing = (error: Error) => ({
  purpose: 'work',
  intervalMs: 1000,
  run: () => Promise.reject(error),
});

describe('periodic tasks', () => {
  it('NODE-I23: at a fixed rate, a run that is due during the previous one is skipped', async () => {
    const { periodic, slow, starts, pass } = setUp();
    periodic.atFixedRate(slow);
    await pass(11_000);
    assert.deepEqual(starts, [2, 6, 10]);
  });

  it('NODE-I23: with a fixed delay, the interval follows each run; none starts after a stop', async () => {
    const { periodic, slow, starts, pass } = setUp();
    void periodic.withFixedDelay(slow);
    await pass(11_000);
    periodic.stop();
    await pass(20_000);
    assert.deepEqual(starts, [0, 5, 10]);
  });

  it('NODE-I23: an error that repeats is logged once a minute, and is not fatal', async () => {
    const { periodic, fatal, pass, logged } = setUp();
    periodic.atFixedRate(failing(new Error('no')));
    await pass(90_000);
    assert.deepEqual([logged(), fatal], [['failed to work', 'failed to work'], []]);
  });

  it('NODE-I23: a bug is a contained error, and the task keeps its schedule', async () => {
    const { periodic, logger, fatal, pass } = setUp();
    logger.containedErrors = [];
    const error = new InvariantError('bug');
    periodic.atFixedRate(failing(error));
    await pass(2500);
    assert.deepEqual(
      [logger.containedErrors, fatal],
      [Array(2).fill({ scope: 'task', error }), []],
    );
  });

  it('NODE-I23: a backend failure is fatal, and so is any error of an essential task', async () => {
    const { periodic, fatal, pass, logged } = setUp();
    const errors = [new BackendError('BACKEND_IO', 'bad'), new RangeError('no')] as const;
    periodic.atFixedRate(failing(errors[0]));
    periodic.atFixedRate({ ...failing(errors[1]), intervalMs: 1200, isEssential: true });
    await pass(1500);
    assert.deepEqual([logged(), fatal], [[], errors]);
  });

  it('an error is ignored if the store was replaced during the run', async () => {
    const { periodic, member, fatal, logged } = setUp();
    const firstRun = periodic.withFixedDelay(failing(new InvariantError('closed')));
    member.store = {};
    await firstRun;
    assert.deepEqual([logged(), fatal], [[], []]);
  });
});
