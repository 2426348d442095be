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
  it('none on two cores, at most AUTO_THREADS_MAX', () => {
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

  it('the quota of a container counts, in both versions of cgroups', () => {
    const cores = (files: Record<string, string>) =>
      usableCores((path) => files[path.split('/').at(-1) ?? ''] ?? '');
    assert.equal(cores({ 'cpu.max': '50000 100000\n' }), 0.5);
    assert.equal(cores({ 'cpu.cfs_quota_us': '25000\n', 'cpu.cfs_period_us': '100000\n' }), 0.25);
    assert.equal(cores({ 'cpu.max': 'max 100000\n' }), availableParallelism());
    assert.equal(cores({}), availableParallelism());
  });

  it('the bytes that they hold for connections are one total', () => {
    const core = new MemoryBudget();
    const thread = new MemoryBudget(core.bytesMax, core.memory, 32);
    core.add(5);
    thread.add(7);
    assert.deepEqual([core.bytes, thread.bytes], [12, 12]);
  });
});
