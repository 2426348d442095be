import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { BenchError } from '../../../../bench/bench-error.ts';
import { resultText } from '../../../../bench/run/report.ts';
import { PHASES, runStalls, type StallsOptions } from '../../../../bench/run/run-stalls.ts';
import { WORKLOADS } from '../../../../bench/workloads/index.ts';
import { SMALL_LOAD } from '../../../support/bench/small-load.ts';
import {
  COMPACTION_MS,
  type Faults,
  SmallStore,
  serveStore,
} from '../../../support/bench/small-store.ts';

const OPTIONS: StallsOptions = {
  ...SMALL_LOAD,
  rounds: 1,
  revisions: 100,
  pace: 500,
  phaseMs: 20,
};

async function run(faults: Faults = {}) {
  const store = new SmallStore(faults);
  const workload = WORKLOADS.find(({ kind }) => kind === 'stalls');
  assert.ok(workload?.kind === 'stalls');
  return { store, result: await runStalls(workload, OPTIONS, [() => serveStore(store)]) };
}

describe('runStalls', () => {
  it('runs each maintenance phase, and reports the request latencies during it', async () => {
    const { store, result } = await run();
    // All keys in batches of a hundred, and the updates; more have come by then.
    assert.ok((store.compactedAt ?? 0) > 1 + SMALL_LOAD.keys / 100 + OPTIONS.revisions);
    assert.equal(store.defragmentations, 1);
    const [figures = assert.fail()] = result.servers[0]?.rounds ?? [];
    assert.ok(figures.compaction.seconds * 1000 >= COMPACTION_MS - 1);
    for (const phase of PHASES) {
      const { maxMs, p999Ms, refused } = figures[phase];
      assert.ok(maxMs >= p999Ms && p999Ms > 0 && refused === 0, phase);
    }
    assert.match(resultText(result), /^stalls, 200 keys +small\nquiet: seconds /);
  });

  it('tolerates a rejected put, but fails with BENCH_REVISION on a lost put', async () => {
    await run({ failPut: OPTIONS.revisions + 30 });
    await assert.rejects(
      run({ losePut: OPTIONS.revisions + 30 }),
      (error) => error instanceof BenchError && error.code === 'BENCH_REVISION',
    );
  });
});
