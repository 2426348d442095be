import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { BenchError } from '../../../../bench/bench-error.ts';
import { resultText } from '../../../../bench/run/report.ts';
import { type CatchUpOptions, runCatchUp } from '../../../../bench/run/run-catch-up.ts';
import { WORKLOADS } from '../../../../bench/workloads/index.ts';
import { SMALL_LOAD } from '../../../support/bench/small-load.ts';
import { type Faults, SmallStore, serveStore } from '../../../support/bench/small-store.ts';

const OPTIONS: CatchUpOptions = {
  ...SMALL_LOAD,
  rounds: 2,
  lateWatchers: 20,
  total: 90,
  pace: 1000,
  phaseMs: 20,
};

function run(faults: Faults = {}) {
  const workload = WORKLOADS.find(({ kind }) => kind === 'catch-up');
  assert.ok(workload?.kind === 'catch-up');
  return runCatchUp(workload, OPTIONS, [() => serveStore(new SmallStore(faults))]);
}

describe('runCatchUp', () => {
  it('reports latencies before and while watchers catch up, for each round', async () => {
    const result = await run();
    assert.equal(result.events, 5);
    const rounds = result.servers[0]?.rounds ?? [];
    assert.equal(rounds.length, 2);
    for (const { before, meanwhile, cpuSeconds } of rounds) {
      assert.ok(before.maxMs > 0 && meanwhile.p50Ms > 0 && meanwhile.seconds > 0);
      assert.ok(cpuSeconds >= 0);
    }
    assert.match(resultText(result), /^catch-up, 20 x 5 events +small\nseconds until/);
  });

  it('fails with BENCH_ANSWER on a duplicate event', async () => {
    await assert.rejects(
      run({ repeatEvent: 50 }),
      (error) => error instanceof BenchError && error.code === 'BENCH_ANSWER',
    );
  });
});
