import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { MemorySampler } from '../../../../bench/run/memory-sampler.ts';
import { residentBytes } from '../../../../bench/run/process-metrics.ts';

const NO_PROCESS = 2 ** 30;

describe('MemorySampler', () => {
  it('reports 0 before a member starts, and keeps its RssAnon after it exits until reset', (t) => {
    const member = { pid: NO_PROCESS };
    const sampler = new MemorySampler([member]);
    t.after(() => sampler.close());
    assert.deepEqual(sampler.read(), [{ steadyBytes: 0, peakBytes: 0 }]);
    member.pid = process.pid;
    const running = sampler.readOf(member);
    assert.ok(running.peakBytes > 0 && running.peakBytes < residentBytes(process.pid));
    member.pid = NO_PROCESS;
    assert.deepEqual(sampler.readOf(member), running);
    sampler.reset();
    assert.equal(sampler.readOf(member).peakBytes, 0);
  });
});
