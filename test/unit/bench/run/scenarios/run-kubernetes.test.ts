import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { BenchError } from '../../../../../bench/bench-error.ts';
import { resultText } from '../../../../../bench/run/report.ts';
import {
  KUBERNETES_PHASES,
  runKubernetes,
} from '../../../../../bench/run/scenarios/run-kubernetes.ts';
import type { WorkloadOptions } from '../../../../../bench/run/scenarios/run-workload.ts';
import { WORKLOADS } from '../../../../../bench/workloads/index.ts';
import { SMALL_LOAD } from '../../../../support/bench/small-load.ts';
import { type Faults, SmallStore, serveStore } from '../../../../support/bench/small-store.ts';

/** Some lists have a second page of few objects, and the last ones do not. */
const OBJECTS = 4504;

const OPTIONS: WorkloadOptions = {
  ...SMALL_LOAD,
  keys: 10,
  total: OBJECTS,
  warmUp: 0,
  rounds: 1,
  settleMs: 0,
};

function run(store: SmallStore, options: WorkloadOptions = OPTIONS) {
  const workload = WORKLOADS.find(({ kind }) => kind === 'kubernetes');
  assert.ok(workload?.kind === 'kubernetes');
  return runKubernetes(workload, options, [() => serveStore(store)]);
}

const failsWith = (faults: Faults, text: RegExp): Promise<void> =>
  assert.rejects(
    run(new SmallStore(faults), { ...OPTIONS, total: 100 }),
    (error) =>
      error instanceof BenchError && error.code === 'BENCH_ANSWER' && text.test(error.message),
  );

describe('runKubernetes', () => {
  it('reports results for every phase, and deletes all objects that it created', async () => {
    const store = new SmallStore();
    const result = await run(store);
    assert.equal(store.keys, OPTIONS.keys);
    const round = result.servers[0]?.rounds[0];
    assert.deepEqual(
      KUBERNETES_PHASES.map((phase) => round?.[phase].operations),
      [OBJECTS, 451, OBJECTS, OBJECTS, 2 * OBJECTS],
    );
    assert.match(resultText(result), /^kubernetes, 4504 objects +small\ncreate: per second +\d/);
  });

  it('runs the warm-up and both rounds on the same server', async () => {
    const result = await run(new SmallStore(), { ...OPTIONS, total: 20, warmUp: 5, rounds: 2 });
    assert.equal(result.servers[0]?.rounds.length, 2);
  });

  it('an event that a watch never gets, or gets twice -> BENCH_ANSWER', async () => {
    await failsWith({ dropEvent: 50 }, /Watch of \/registry\/\w+\/: no event of revision \d+/);
    await failsWith({ repeatEvent: 250 }, /Watch of \/registry\/\w+\/: event of \d+ behind \d+/);
  });
});
