import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { resultText } from '../../../../bench/run/report.ts';
import { runStarvedLeases } from '../../../../bench/run/run-starved-leases.ts';
import { WORKLOADS } from '../../../../bench/workloads/index.ts';
import { SmallStore, serveStore } from '../../../support/bench/small-store.ts';

describe('runStarvedLeases', () => {
  it('reports the number of lost leases and of runnable processes', async () => {
    const workload = WORKLOADS.find(({ kind }) => kind === 'starved-leases');
    assert.ok(workload?.kind === 'starved-leases');
    const start = () => serveStore(new SmallStore({ expireLease: 7 }));
    const result = await runStarvedLeases(workload, { rounds: 1, busy: 1, busyMs: 20 }, [start]);
    const [round] = result.servers[0]?.rounds ?? [];
    assert.deepEqual([round?.lost, round?.silent, round?.elections], [1, 0, 0]);
    assert.ok((round?.runnable ?? 0) >= 1);
    assert.match(resultText(result), /^starved-leases, 50 by 1 +small\nleases lost +1 /);
  });
});
