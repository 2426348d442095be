import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ProcessTime } from '../../sim/process-time.ts';
import { SeededRandom } from '../../sim/seeded-random.ts';
import { SimTime } from '../../sim/sim-time.ts';

function setUp(seed = 1) {
  const time = new SimTime(new SeededRandom(seed));
  const until = (ms: number): void => {
    while (time.nowMs < ms) time.runNext();
  };
  return { time, until };
}

describe('simulated time', () => {
  it('runs the tasks of two processes in time order, and breaks ties by the seed', () => {
    const orders = [1, 2, 3, 4, 5, 6, 7, 8].map((seed) => {
      const { time, until } = setUp(seed);
      const [a, b] = [new ProcessTime(time), new ProcessTime(time)];
      const ran: string[] = [];
      a.after(20, () => ran.push('late'));
      a.after(10, () => ran.push('a'));
      b.after(10, () => ran.push('b'));
      until(30);
      return ran.join(' ');
    });
    assert.deepEqual([...new Set(orders)].sort(), ['a b late', 'b a late']);
  });

  it('a fast clock fires its timers early and reports a later time', () => {
    const { time, until } = setUp();
    const fast = new ProcessTime(time, { rate: 1.25, wallOffsetMs: 500 });
    let ranMs = 0;
    fast.after(100, () => {
      ranMs = time.nowMs;
    });
    until(200);
    assert.equal(ranMs, 80);
    assert.equal(fast.monotonicMs(), time.nowMs * 1.25);
    assert.equal(fast.wallMs() - new ProcessTime(time).wallMs(), time.nowMs * 0.25 + 500);
  });

  it('a paused process runs nothing, and handles queued input in order once resumed', () => {
    const { time, until } = setUp();
    const [paused, other] = [new ProcessTime(time), new ProcessTime(time)];
    const ran: string[] = [];
    other.every(10, () => ran.push('other'));
    paused.pause();
    for (const name of ['1', '2', '3', '4', '5'])
      paused.arrive(1 + Number(name), () => ran.push(name));
    until(25);
    assert.deepEqual(new Set(ran), new Set(['other']));
    paused.resume();
    until(time.nowMs + 1);
    assert.deepEqual(ran.slice(3, 8), ['1', '2', '3', '4', '5']);
  });

  it('after a pause, input stays in order within a connection but not across connections', () => {
    const { time, until } = setUp();
    const paused = new ProcessTime(time);
    const [a, b] = [{}, {}];
    const orders = new Set<string>();
    for (let pause = 0; pause < 100; pause++) {
      let order = '';
      paused.pause();
      for (const [at, source] of [a, b, a, b].entries()) {
        paused.arrive(1 + at, () => (order += at), undefined, source);
      }
      until(time.nowMs + 25);
      paused.resume();
      until(time.nowMs + 1);
      orders.add(order);
    }
    assert.deepEqual(orders, new Set(['0213', '1302', '0123']));
  });

  it('clear drops all pending tasks, even of a paused process, and new tasks still run', () => {
    const { time, until } = setUp();
    const own = new ProcessTime(time);
    const ran: string[] = [];
    own.every(10, () => ran.push('timer'));
    own.pause();
    until(15);
    own.after(10, () => ran.push('task'));
    own.clear();
    assert.equal(own.size, 0);
    own.defer(() => ran.push('new'));
    until(100);
    assert.deepEqual(ran, ['new']);
  });

  it('a cancelled timer does not fire, and a second cancel has no effect', () => {
    const { time, until } = setUp();
    const own = new ProcessTime(time);
    const timer = own.after(10, () => assert.fail('it was cancelled'));
    assert.equal(own.size, 1);
    timer.cancel();
    timer.cancel();
    assert.equal(own.size, 0);
    until(50);
  });
});
