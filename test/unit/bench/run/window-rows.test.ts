import assert from 'node:assert/strict';
import { it } from 'node:test';
import { threadCpuUs } from '../../../../bench/run/process-metrics.ts';
import { THREAD_ROWS } from '../../../../bench/run/window-rows.ts';
import { loadFigures } from '../../../support/bench/load-figures.ts';

it('THREAD_ROWS: extrapolated throughput grows with the CPU count until the busiest thread saturates', () => {
  const figures = loadFigures({ memberCpuUs: [40, 20], threadCpuUs: [4, 3] });
  assert.deepEqual(
    THREAD_ROWS.map(({ of }) => of(figures)),
    [4, 3, 100_000, 200_000, 250_000],
  );
});

it('threadCpuUs lists several threads, with non-zero CPU time for the main thread', () => {
  const threads = threadCpuUs(process.pid);
  assert.ok(threads.size > 1 && (threads.get(String(process.pid)) ?? 0) > 0);
});
