import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { BenchError } from '../../../../bench/bench-error.ts';
import { ControlClient } from '../../../../bench/load/control-client.ts';
import { SmallStore, serveStore } from '../../../support/bench/small-store.ts';

/** Asks as many members as there are opinions who leads. Their ids are counted from 1. */
async function leaderBy(...opinions: readonly bigint[]): Promise<number> {
  const servers = await Promise.all(
    opinions.map((leader, at) => {
      const store = new SmallStore();
      Object.assign(store, { memberId: BigInt(at + 1), leader });
      return serveStore(store);
    }),
  );
  const control = new ControlClient(servers.flatMap(({ endpoints }) => endpoints));
  try {
    return await control.leader();
  } finally {
    control.close();
    for (const server of servers) await server.dispose();
  }
}

const isLeaderError = (error: unknown): boolean =>
  error instanceof BenchError && error.code === 'BENCH_LEADER';

describe('ControlClient.leader', () => {
  it('returns the index of the leader that all members report, or 0 for a single server', async () => {
    assert.equal(await leaderBy(2n, 2n, 2n), 1);
    assert.equal(await leaderBy(0n), 0);
  });

  it('fails with BENCH_LEADER if members report no leader or different leaders', async () => {
    await assert.rejects(leaderBy(0n, 0n), isLeaderError);
    await assert.rejects(leaderBy(1n, 2n), isLeaderError);
  });
});
