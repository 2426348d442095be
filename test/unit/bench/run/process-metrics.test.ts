import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { describe, it } from 'node:test';
import { BenchError } from '../../../../bench/bench-error.ts';
import {
  cpuUs,
  openFilesMax,
  peakResidentBytes,
  resetPeakResidentBytes,
  residentBytes,
} from '../../../../bench/run/process-metrics.ts';

describe('process metrics', () => {
  it('no such process -> BENCH_CONNECTION', () => {
    for (const metric of [
      cpuUs,
      residentBytes,
      openFilesMax,
      peakResidentBytes,
      resetPeakResidentBytes,
    ]) {
      assert.throws(
        () => metric(2 ** 30),
        (error) => error instanceof BenchError && error.code === 'BENCH_CONNECTION',
      );
    }
  });

  it('cpuUs agrees with process.cpuUsage', () => {
    const before = cpuUs(process.pid);
    const own = process.cpuUsage();
    for (let spent = 0; spent < 100_000;) {
      const { user, system } = process.cpuUsage(own);
      spent = user + system;
    }
    const { user, system } = process.cpuUsage(own);
    const difference = Math.abs(cpuUs(process.pid) - before - (user + system));
    assert.ok(difference <= 40_000, `differs by ${difference} us`);
  });

  it('openFilesMax agrees with ulimit -n', () => {
    const limit = execFileSync('sh', ['-c', 'ulimit -n'], { encoding: 'utf8' }).trim();
    const max = limit === 'unlimited' ? Number.POSITIVE_INFINITY : Number(limit);
    assert.equal(openFilesMax(process.pid), max);
  });

  it('residentBytes agrees with process.memoryUsage.rss', () => {
    const ratio = residentBytes(process.pid) / process.memoryUsage.rss();
    assert.ok(ratio > 0.8 && ratio < 1.25, `ratio ${ratio}`);
  });

  it('peakResidentBytes reflects an allocation made after a reset', async (t) => {
    // In a process of its own: this one may free what other tests have left at any moment.
    const bytes = 64 << 20;
    const script = `process.stdin.on('data', () => console.log(Buffer.alloc(${bytes}, 1)[0])); console.log(0)`;
    const child = spawn(process.execPath, ['-e', script]);
    t.after(() => child.kill());
    const pid = child.pid ?? assert.fail();
    await once(child.stdout, 'data');
    resetPeakResidentBytes(pid);
    const before = peakResidentBytes(pid);
    child.stdin.write('go');
    await once(child.stdout, 'data');
    assert.ok(peakResidentBytes(pid) >= before + bytes / 2);
  });
});
