import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Histogram } from '../../../../src/base/histogram.ts';
import { WatchMeters } from '../../../../src/member/meters/watch-meters.ts';
import { ManualTime } from '../../../support/peer/manual-time.ts';

const countAndSum = ({ count, sum }: Histogram): number[] => [count, Number(sum.toFixed(6))];

describe('WatchMeters', () => {
  it('the time of a batch is divided among its responses and events', () => {
    const time = new ManualTime();
    const meters = new WatchMeters(time);
    meters.began();
    time.advance(60);
    meters.ended(3, 12);
    assert.deepEqual(countAndSum(meters.responsesS), [3, 0.06]);
    assert.deepEqual(countAndSum(meters.eventsS), [3, 0.015]);
    meters.began();
    meters.ended(0, 0);
    assert.equal(meters.eventsS.count, 3);
  });

  it('a response that causes backpressure is timed until the stream drains', () => {
    const time = new ManualTime();
    const meters = new WatchMeters(time);
    meters.began();
    const onDrain = meters.filled();
    meters.ended(2, 2);
    assert.deepEqual(countAndSum(meters.responsesS), [1, 0]);
    time.advance(5000);
    onDrain();
    assert.deepEqual(countAndSum(meters.responsesS), [2, 5]);
  });

  it('measured records the duration unless the callback returns false', () => {
    const time = new ManualTime();
    const meters = new WatchMeters(time);
    for (const isDone of [true, false]) {
      const respond = (): boolean => {
        time.advance(10);
        return isDone;
      };
      assert.equal(meters.measured(meters.controlResponsesS, respond), isDone);
    }
    assert.deepEqual(countAndSum(meters.controlResponsesS), [1, 0.01]);
  });
});
