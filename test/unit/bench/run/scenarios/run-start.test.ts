import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { describe, it } from 'node:test';
import { BenchError } from '../../../../../bench/bench-error.ts';
import { resultText } from '../../../../../bench/run/report.ts';
import { runStart, type StartOptions } from '../../../../../bench/run/scenarios/run-start.ts';
import type { Server } from '../../../../../bench/run/servers.ts';
import { WORKLOADS } from '../../../../../bench/workloads/index.ts';
import { SMALL_LOAD } from '../../../../support/bench/small-load.ts';
import { SmallStore, serveStore } from '../../../../support/bench/small-store.ts';
import type { LiveCluster } from '../../../../support/live-cluster.ts';
import { temporaryFolder } from '../../../../support/processes.ts';

const OPTIONS: StartOptions = { ...SMALL_LOAD, rounds: 1, settleMs: 0 };

function run(start: () => Promise<Server>) {
  const workload = WORKLOADS.find(({ kind }) => kind === 'start');
  assert.ok(workload?.kind === 'start');
  return runStart(workload, OPTIONS, [start]);
}

/** A store that goes on running when it is stopped, and so has nothing to lose. */
async function undying(): Promise<Server> {
  const folder = temporaryFolder();
  const stop = (): Promise<number> => Promise.resolve(0);
  const member = { dataDir: folder, stop, spawn: () => undefined };
  const server = await serveStore(new SmallStore());
  const dispose = async (): Promise<void> => {
    await server.dispose();
    rmSync(folder, { recursive: true, force: true });
  };
  return { ...server, cluster: { members: [member] } as unknown as LiveCluster, dispose };
}

describe('runStart', () => {
  it('measures the time to the first put, with an empty and with a populated data directory', async () => {
    const result = await run(undying);
    const [round] = result.servers[0]?.rounds ?? [];
    assert.ok(round !== undefined && round.emptyMs > 0 && round.filledMs > 0);
    assert.match(resultText(result), /^start, 200 keys +small\nms on an empty folder +\d/);
  });

  it('rejects an externally started server with BENCH_OPTIONS', async () => {
    await assert.rejects(
      run(() => serveStore(new SmallStore())),
      (error) => error instanceof BenchError && error.code === 'BENCH_OPTIONS',
    );
  });
});
