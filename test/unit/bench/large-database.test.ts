import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { BenchError } from '../../../bench/bench-error.ts';
import { repeat } from '../../../bench/large-database/client.ts';

describe('repeat', () => {
  it('waits for the calls in flight, and counts gRPC errors separately', async () => {
    const action = (fails: boolean) =>
      fails
        ? Promise.reject(new BenchError('BENCH_STATUS', 'too many requests'))
        : Promise.resolve();
    const slowAction = (fails: boolean) => setImmediate().then(() => action(fails));
    const { succeeded, failed } = await repeat([false, true, false], slowAction, Promise.resolve());
    assert.deepEqual({ succeeded, failed }, { succeeded: 2, failed: 1 });
  });

  it('aborts on a wrong response', async () => {
    const error = new BenchError('BENCH_ANSWER', 'no value');
    await assert.rejects(
      repeat([0], () => Promise.reject(error), Promise.resolve()),
      error,
    );
  });
});
