import assert from 'node:assert/strict';
import { availableParallelism } from 'node:os';
import { describe, it } from 'node:test';
import { MemoryBudget } from '../../../../src/http2/index.ts';
import {
  AUTO_THREADS_MAX,
  threadsFor,
  usableCores,
} from '../../../../src/server/threads/thread-count.ts';

describe('connection threads', () => {
  it('auto uses no threads on up to two CPUs, and never more than AUTO_THREADS_MAX', () => {
    assert.deepEqual([0.5, 1, 2, 3, 4, 8, 64].map(threadsFor), [
      0,
      0,
      0,
      1,
      2,
      6,
      AUTO_THREADS_MAX,
    ]);
  });

  it('respects the CPU quota of cgroup v1 and v2', () => {
    const cores = (files: Record<string, string>) =>
      usableCores((path) => files[path.split('/').at(-1) ?? ''] ?? '');
    assert.equal(cores({ 'cpu.max': '50000 100000\n' }), 0.5);
    assert.equal(cores({ 'cpu.cfs_quota_us': '25000\n', 'cpu.cfs_period_us': '100000\n' }), 0.25);
    assert.equal(cores({ 'cpu.max': 'max 100000\n' }), availableParallelism());
    assert.equal(cores({}), availableParallelism());
  });

  it('all threads share one memory budget for connections', () => {
    const main = new MemoryBudget();
    const thread = new MemoryBudget(main.bytesMax, main.memory, 32);
    main.add(5);
    thread.add(7);
    assert.deepEqual([main.bytes, thread.bytes], [12, 12]);
  });
});
