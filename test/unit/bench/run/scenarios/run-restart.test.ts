import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { BenchError } from '../../../../../bench/bench-error.ts';
import { type RestartOptions, runRestart } from '../../../../../bench/run/scenarios/run-restart.ts';
import { WORKLOADS } from '../../../../../bench/workloads/index.ts';
import { SMALL_LOAD } from '../../../../support/bench/small-load.ts';
import { SmallStore, serveStore } from '../../../../support/bench/small-store.ts';

const OPTIONS: RestartOptions = {
  ...SMALL_LOAD,
  rounds: 1,
  warmUp: 1,
};

describe('runRestart', () => {
  it('rejects an externally started server with BENCH_OPTIONS, and disposes of it', async () => {
    const workload = WORKLOADS.find(({ kind }) => kind === 'restart');
    assert.ok(workload?.kind === 'restart');
    let isOver = false;
    const start = async () => {
      const server = await serveStore(new SmallStore());
      const dispose = async (): Promise<void> => {
        isOver = true;
        await server.dispose();
      };
      return { ...server, dispose };
    };
    await assert.rejects(
      runRestart(workload, OPTIONS, [start]),
      (error) => error instanceof BenchError && error.code === 'BENCH_OPTIONS',
    );
    assert.ok(isOver);
  });
});
