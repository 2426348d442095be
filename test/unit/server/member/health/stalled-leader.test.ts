import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Stage } from '../../../../../src/server/member/health/disk-health.ts';
import { StalledLeader } from '../../../../../src/server/member/health/stalled-leader.ts';
import type { RaftStatusView } from '../../../../../src/server/member/node/raft-status-view.ts';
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
function attempts(peers: Peer[], stage: Stage = 'WAL', isIdle = false): string[] {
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
  const reports = new Map<bigint, { report: { waitMs?: number } }>();
  const leader = new StalledLeader(
    { electionTimeoutMs: 1000, electionTicks: 10 },
    {
      member: {
        raft,
        cluster: { members },
        moveLeader: (to) => [seen.push(`${to} at ${durationMs}`), raft.transferLeadership(to)],
      },
      peers: { activeSince: (id) => (peer(id).isDown === true ? undefined : 0) },
      health: { peers: reports },
      logger: new RecordingLogger(),
    },
  );
  for (; durationMs <= 10_000; durationMs += 100) {
    raft.lastIndex++;
    if (durationMs === abortMs) raft.transferLeadership(1n);
    leader.tick({ stage, durationMs });
    if (!isIdle) Object.assign(raft.status, { persistedIndex: 2 });
    for (const [at, { isEtcd, waitMs = 0 }] of peers.entries())
      reports.set(BigInt(at + 2), { report: isEtcd === true ? {} : { waitMs } });
  }
  return seen;
}

describe('stalled leader', () => {
  it('NODE-I33: transfers to the fastest voter first, then round robin with backoff', () => {
    assert.deepEqual(attempts([{ waitMs: 100 }, {}]), ['3 at 1100', '2 at 3100', '3 at 7100']);
  });

  it('NODE-I33: a slow voter is a transfer target only once the stall is four times its own disk wait', () => {
    assert.equal(attempts([{ waitMs: 700 }, { waitMs: 600 }])[0], '3 at 2800');
  });

  it('NODE-I33: the longer the stall, the slower and further behind a needed voter may be', () => {
    const first = (slow: Peer) => attempts([slow, {}])[0];
    assert.equal(first({ waitMs: 600, lag: 12 }), '3 at 2400');
    assert.equal(first({ waitMs: 2000, lag: 40 }), '3 at 8000');
    assert.equal(first({ lag: 40 }), '3 at 7100');
  });

  it('NODE-I33: a transfer to a slow voter lasts for two of its syncs, and then times out', () => {
    assert.deepEqual(attempts([{ waitMs: 1500 }, { waitMs: 1500 }]), ['2 at 6000', '3 at 9900']);
  });

  it('NODE-I33: etcd members become transfer targets one election timeout later', () => {
    assert.equal(attempts([{ isEtcd: true }, { isEtcd: true }])[0], '2 at 2000');
  });

  for (const unfit of [{ waitMs: 2600 }, { match: 99 }, { isDown: true }, { isLearner: true }]) {
    it(`NODE-I33: one of two peers is ${JSON.stringify(unfit)} -> a transfer only if the leader's WAL makes progress`, () => {
      assert.deepEqual(attempts([unfit, {}]), []);
      assert.deepEqual(attempts([unfit, {}], 'backend', true), []);
      assert.deepEqual(attempts([unfit, unfit], 'apply'), []);
      assert.deepEqual(attempts([unfit, {}], 'apply'), ['3 at 1100', '3 at 3100', '3 at 7100']);
    });
  }

  it('a sole member keeps leading', () => {
    assert.deepEqual(attempts([], 'backend'), []);
  });
});
