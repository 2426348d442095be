import assert from 'node:assert/strict';
import { it } from 'node:test';
import { GarbageEstimate } from '../../../../../src/server/platform/memory/garbage-estimate.ts';

const MIB = 1024 * 1024;

/** The seconds of five minutes at which it collects. `at` gives the MiB of all buffers, and of live ones, and the connections. */
function collections(at: (second: number) => [number, number, number?]): number[] {
  const estimate = new GarbageEstimate(32 * MIB);
  return Array.from({ length: 300 }, (_, second) => second).filter((second) => {
    const [buffers, live, connections = 0] = second === 0 ? [0, 0] : at(second);
    return estimate.check({
      heapBytes: 10 * MIB,
      bufferBytes: buffers * MIB,
      liveBytes: live * MIB,
      connections,
    });
  });
}

it('GarbageEstimate: data that grows causes no collection, and a warm-up only one', () => {
  assert.deepEqual(
    collections((second) => [second, second]),
    [],
  );
  assert.deepEqual(
    collections(() => [115, 100]),
    [29],
  );
});

it('FLOW-I8: memory is collected when a cache releases it, and while its use is unknown: soon again, then rarely', () => {
  assert.equal(collections((second) => [100, second < 200 ? 100 : 0])[0], 200);
  assert.deepEqual(collections(() => [100, 0]).slice(0, 4), [3, 7, 37, 67]);
});

it('FLOW-I8: most of many connections close -> a few collections; few of them, or a churn -> none', () => {
  const after = (left: number) => collections((second) => [0, 0, second < 100 ? 3000 : left]);
  assert.deepEqual(
    [after(0), after(1500), after(2000)],
    [[100, 104, 108, 112], [100, 104, 108, 112], []],
  );
  assert.deepEqual(
    collections((second) => [0, 0, 400 * (second % 2)]),
    [],
  );
});
