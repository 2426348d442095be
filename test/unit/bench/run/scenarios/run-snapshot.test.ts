import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { BenchError } from '../../../../../bench/bench-error.ts';
import { resultText } from '../../../../../bench/run/report.ts';
import {
  runSnapshot,
  type SnapshotOptions,
} from '../../../../../bench/run/scenarios/run-snapshot.ts';
import { WORKLOADS } from '../../../../../bench/workloads/index.ts';
import { SMALL_LOAD } from '../../../../support/bench/small-load.ts';
import { type Faults, SmallStore, serveStore } from '../../../../support/bench/small-store.ts';

const OPTIONS: SnapshotOptions = {
  ...SMALL_LOAD,
  rounds: 1,
  warmUp: 10,
  settleMs: 0,
  pace: 1000,
  phaseMs: 20,
};

async function run(faults: Faults = {}, known = true) {
  const workload = WORKLOADS.find(({ kind }) => kind === 'snapshot');
  assert.ok(workload?.kind === 'snapshot');
  const start = async () => {
    const server = await serveStore(new SmallStore(faults));
    return known ? server : { ...server, pids: [] };
  };
  return runSnapshot(workload, OPTIONS, [start, start]);
}

const fails = (code: BenchError['code'], text: RegExp) => (error: unknown) =>
  error instanceof BenchError && error.code === code && text.test(error.message);

describe('runSnapshot', () => {
  it('reports the snapshot size, and put latencies with and without snapshots, for paced and closed loops', async () => {
    const result = await run();
    for (const { rounds } of result.servers) {
      const [figures = assert.fail()] = rounds;
      assert.equal(figures.fileBytes, SMALL_LOAD.keys);
      for (const under of [figures.paced, figures.closed]) {
        assert.ok(under.bytesPerSecond > 0 && under.putsPerSecond > 0);
        assert.ok(under.p99Ms > 0 && under.p99MsAlone > 0 && under.maxMs >= under.p99Ms);
      }
    }
    assert.match(
      resultText(result),
      /^snapshot, 200 keys +small +small +small \/ small\nfile MiB /,
    );
  });

  it('fails with BENCH_ANSWER if the snapshot digest is wrong', async () => {
    await assert.rejects(run({ spoilDigest: 1 }), fails('BENCH_ANSWER', /digest/));
  });

  it("fails with BENCH_OPTIONS if the server's PID is unknown", async () => {
    await assert.rejects(run({}, false), fails('BENCH_OPTIONS', /unknown process/));
  });
});
