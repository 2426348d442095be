import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import {
  realClock,
  realRandom,
  realScheduler,
  TIMER_DELAY_MS_MAX,
} from '../../../../src/server/platform/real-ports.ts';

describe('real clock', () => {
  test('monotonic time does not go back, wall time is that of the machine', () => {
    const before = realClock.monotonicMs();
    assert.ok(realClock.monotonicMs() >= before);
    const [first, wallMs, last] = [Date.now(), realClock.wallMs(), Date.now()];
    assert.ok(first <= wallMs && wallMs <= last);
  });
});

describe('real random', () => {
  test('below() returns every integer in [0, bound), and no other', () => {
    const seen = new Set<number>();
    for (let i = 0; i < 300; i++) seen.add(realRandom.below(4));
    assert.deepEqual(
      [...seen].toSorted((a, b) => a - b),
      [0, 1, 2, 3],
    );
    assert.equal(realRandom.below(1), 0);
    const large = realRandom.below(2 ** 32);
    assert.ok(Number.isInteger(large) && large >= 0 && large < 2 ** 32);
  });
});

describe('real scheduler', () => {
  test('defer() runs the task after pending microtasks', async () => {
    const order: string[] = [];
    const deferred = new Promise<void>((resolve) => {
      realScheduler.defer(() => {
        order.push('deferred');
        resolve();
      });
    });
    await Promise.resolve();
    order.push('turn');
    await deferred;
    assert.deepEqual(order, ['turn', 'deferred']);
  });

  test('after() fires once, every() repeats, and a cancelled timer does not fire', async () => {
    const runs = { after: 0, every: 0, cancelled: 0 };
    realScheduler.after(0, () => runs.after++);
    realScheduler.after(0, () => runs.cancelled++).cancel();
    await new Promise<void>((resolve) => {
      const timer = realScheduler.every(1, () => {
        runs.every++;
        if (runs.every < 3) return;
        timer.cancel();
        resolve();
      });
    });
    assert.deepEqual(runs, { after: 1, every: 3, cancelled: 0 });
  });

  test('honours a delay above TIMER_DELAY_MS_MAX, and throws on a negative one', (t) => {
    t.mock.timers.enable({ apis: ['setTimeout'] });
    const task = t.mock.fn();
    realScheduler.after(TIMER_DELAY_MS_MAX + 10, task);
    t.mock.timers.tick(TIMER_DELAY_MS_MAX);
    assert.equal(task.mock.callCount(), 0);
    t.mock.timers.tick(10);
    assert.equal(task.mock.callCount(), 1);
    assert.throws(() => realScheduler.after(-1, task), { name: 'InvariantError' });
  });

  test('a period above TIMER_DELAY_MS_MAX does not overflow and fire immediately', async () => {
    let runs = 0;
    const timer = realScheduler.every(100 * TIMER_DELAY_MS_MAX, () => runs++);
    await pause(20);
    timer.cancel();
    assert.equal(runs, 0);
  });
});
