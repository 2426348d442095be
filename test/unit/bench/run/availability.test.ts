import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { crashCharts } from '../../../../bench/plot/crash-chart.ts';
import { parseOptions } from '../../../../bench/run/options.ts';
import { planOf } from '../../../../bench/run/plan.ts';
import { conditionsText, resultText } from '../../../../bench/run/report.ts';
import type { FaultsResult } from '../../../../bench/run/run-faults.ts';
import { WORKLOADS } from '../../../../bench/workloads/index.ts';

const rounds = [9000, 5000, 7000].map((latencyMs) => ({
  samples: [
    { dueAtMs: -100, latencyMs: 2, isWrite: true },
    { dueAtMs: 10, latencyMs, isWrite: true, error: 'timed out' },
    { dueAtMs: 2000, latencyMs: 1, isWrite: false },
  ],
  elections: 1,
}));
const KILL: FaultsResult = {
  workload: 'faults',
  fault: 'kill',
  servers: [{ server: 'etcd', version: undefined, rounds }],
};

describe('faults', () => {
  it('plans a step on three members for each selected fault', () => {
    const steps = planOf(parseOptions(['--workloads=faults', '--faults=pause,kill']));
    assert.deepEqual(
      steps.map(({ change }) => change),
      [
        { members: 3, fault: 'pause' },
        { members: 3, fault: 'kill' },
      ],
    );
    assert.throws(() => parseOptions(['--faults=fire']), { code: 'BENCH_OPTIONS' });
  });

  it('reports puts and reads separately, and the errors', () => {
    const text = resultText(KILL);
    assert.match(text, /failed puts +1\.0 .*\nfailed reads +0\.0 /);
    assert.match(text, /slowest request ms +7000 \(5000-9000\)/);
    assert.match(text, /etcd, 3 in total: timed out/);
  });

  it('plots the median kill trial, with a cross for a failure', () => {
    const content = crashCharts([{}, KILL])[0]?.content ?? '';
    assert.match(content, />slowest 7 s</);
    assert.equal(content.match(/<circle/g)?.length, 2);
    assert.equal(content.match(/l6 6/g)?.length, 1);
    assert.doesNotMatch(content, /NaN|Infinity/);
    assert.deepEqual(crashCharts([{ ...KILL, fault: 'pause' }]), []);
  });
});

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
