import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { RaftStatusView } from '../../../../../src/server/member/node/raft-status-view.ts';
import type { Stage } from '../../../../../src/server/member/stall/stall-detector.ts';
import { StalledLeader } from '../../../../../src/server/member/stall/stalled-leader.ts';
import { RecordingLogger } from '../../../../support/recording-logger.ts';

interface Peer {
  waitMs?: number;
  match?: number;
  /** Entries by which it follows a log that grows by one at each tick. */
  lag?: number;
  isEtcd?: boolean;
  isDown?: boolean;
  isLearner?: boolean;
}

/** The transfers that leader 1 attempts in a 10 s stall; all fail. `peers` have IDs from 2. */
async function attempts(peers: Peer[], stage: Stage = 'WAL', isIdle = false): Promise<string[]> {
  let abortMs = 0;
  const peer = (id: bigint) => peers[Number(id) - 2] ?? {};
  const members = [{}, ...peers].map(({ isLearner = false }: Peer, at) => {
    return { id: BigInt(at + 1), isLearner, name: '', peerURLs: [], clientURLs: [] };
  });
  const raft = {
    isLeader: true,
    lastIndex: 100,
    transferLeadership(to: bigint) {
      if (to === raft.status.transferee) return;
      Object.assign(raft.status, { transferee: to === 1n ? 0n : to });
      abortMs = durationMs + 1000;
    },
    status: { id: 1n, transferee: 0n, persistedIndex: 1 } as RaftStatusView,
  };
  const progressOf = (id: bigint) => ({
    match: peer(id).match ?? raft.lastIndex - (peer(id).lag ?? 0),
  });
  Object.assign(raft.status, { progressOf });
  const seen: string[] = [];
  let durationMs = 1000;
  const leader = new StalledLeader(
    { heartbeatIntervalMs: 100, electionTicks: 10 },
    {
      member: {
        raft,
        cluster: { members },
        moveLeader: (to) => [seen.push(`${to} at ${durationMs}`), raft.transferLeadership(to)],
      },
      peers: { activeSince: (id) => (peer(id).isDown === true ? undefined : 0) },
      callPeer: async ({ id }) => {
        if (peer(id).isEtcd === true) throw new Error('404');
        return String(peer(id).waitMs ?? 0);
      },
      logger: new RecordingLogger(),
    },
  );
  for (; durationMs <= 10_000; durationMs += 100) {
    raft.lastIndex++;
    if (durationMs === abortMs) raft.transferLeadership(1n);
    leader.tick({ stage, durationMs });
    if (!isIdle) Object.assign(raft.status, { persistedIndex: 2 });
    await Promise.resolve();
  }
  return seen;
}

describe('stalled leader', () => {
  it('NODE-I33: transfers to the fastest voter first, then round robin with backoff', async () => {
    assert.deepEqual(await attempts([{ waitMs: 100 }, {}]), [
      '3 at 1100',
      '2 at 3100',
      '3 at 7100',
    ]);
  });

  it('NODE-I33: a slow voter is a transfer target only once the stall is four times its own disk wait', async () => {
    assert.equal((await attempts([{ waitMs: 700 }, { waitMs: 600 }]))[0], '3 at 2800');
  });

  it('NODE-I33: the longer the stall, the slower and further behind a needed voter may be', async () => {
    const first = async (slow: Peer) => (await attempts([slow, {}]))[0];
    assert.equal(await first({ waitMs: 600, lag: 12 }), '3 at 2400');
    assert.equal(await first({ waitMs: 2000, lag: 40 }), '3 at 8000');
    assert.equal(await first({ lag: 40 }), '3 at 7100');
  });

  it('NODE-I33: a transfer to a slow voter lasts for two of its syncs, and then times out', async () => {
    assert.deepEqual(await attempts([{ waitMs: 1500 }, { waitMs: 1500 }]), [
      '2 at 6000',
      '3 at 9900',
    ]);
  });

  it('NODE-I33: etcd members become transfer targets one election timeout later', async () => {
    assert.equal((await attempts([{ isEtcd: true }, { isEtcd: true }]))[0], '2 at 2000');
  });

  for (const unfit of [{ waitMs: 2600 }, { match: 99 }, { isDown: true }, { isLearner: true }]) {
    it(`NODE-I33: one of two peers is ${JSON.stringify(unfit)} -> a transfer only if the leader's WAL makes progress`, async () => {
      assert.deepEqual(await attempts([unfit, {}]), []);
      assert.deepEqual(await attempts([unfit, {}], 'backend', true), []);
      assert.deepEqual(await attempts([unfit, unfit], 'apply'), []);
      assert.deepEqual(await attempts([unfit, {}], 'apply'), [
        '3 at 1100',
        '3 at 3100',
        '3 at 7100',
      ]);
    });
  }

  it('a sole member keeps leading', async () => {
    assert.deepEqual(await attempts([], 'backend'), []);
  });
});
