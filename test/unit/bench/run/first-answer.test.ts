import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { BenchError } from '../../../../bench/bench-error.ts';
import { firstAnswer } from '../../../../bench/run/first-answer.ts';

describe('firstAnswer', () => {
  it('retries until a starting server responds, and returns the elapsed time', async () => {
    let starts = 0;
    let tries = 0;
    const ask = async (): Promise<string> => {
      assert.equal(starts, 1);
      if (++tries < 4) throw new BenchError('BENCH_CONNECTION', 'refused');
      return 'here';
    };
    const { answer, ms } = await firstAnswer(
      {
        spawn: () => {
          starts++;
        },
      },
      ask,
    );
    assert.deepEqual([answer, tries], ['here', 4]);
    assert.ok(ms > 0);
  });

  it('rethrows an unexpected error instead of retrying', async () => {
    const ask = (): Promise<never> => Promise.reject(new TypeError('ours'));
    await assert.rejects(firstAnswer({ spawn: () => undefined }, ask), TypeError);
  });
});
