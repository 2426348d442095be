import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { parseOptions } from '../../../../bench/run/options.ts';
import { conditionsText } from '../../../../bench/run/report.ts';
import { WORKLOADS } from '../../../../bench/workloads/index.ts';

describe('--sync-delay', () => {
  it('is named in the conditions of every workload', () => {
    const [plain, delayed] = [parseOptions([]), parseOptions(['--sync-delay=5'])];
    for (const workload of WORKLOADS) {
      assert.match(conditionsText(workload, delayed), /delayed by 5 ms/);
      assert.doesNotMatch(conditionsText(workload, plain), /delayed/);
    }
  });

  it('is rejected if negative, or for a server that is already running', () => {
    for (const argv of [['--sync-delay=-1'], ['--sync-delay=5', '--endpoint=h:1']]) {
      assert.throws(() => parseOptions(argv), { code: 'BENCH_OPTIONS' });
    }
  });
});
