import assert from 'node:assert/strict';
import { it } from 'node:test';
import { threadCpuUs } from '../../../../bench/run/process-metrics.ts';
import { THREAD_ROWS } from '../../../../bench/run/window-rows.ts';
import { loadFigures } from '../../../support/bench/load-figures.ts';

it('THREAD_ROWS: the limit grows with the cores until the busiest thread is full', () => {
  const figures = loadFigures({ memberCpuUs: [40, 20], threadCpuUs: [4, 3] });
  assert.deepEqual(
    THREAD_ROWS.map(({ of }) => of(figures)),
    [4, 3, 100_000, 200_000, 250_000],
  );
});

it('threadCpuUs: this process has several threads, and its main one has worked', () => {
  const threads = threadCpuUs(process.pid);
  assert.ok(threads.size > 1 && (threads.get(String(process.pid)) ?? 0) > 0);
});
