import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Stage } from '../../../../../src/member/runtime/health/disk-health.ts';
import { Leadership } from '../../../../../src/member/runtime/leadership/leadership.ts';
import { MemberEvents } from '../../../../../src/member/runtime/member-events.ts';
import { RecordingLogger } from '../../../../support/fakes/recording-logger.ts';
import { ManualTime } from '../../../../support/peer/manual-time.ts';
import { outvoted, tied } from '../../../../support/server/restored-alone.ts';

interface Peer {
  waitMs?: number;
  match?: number;
  /** Entries by which it follows a log that grows by one at each tick. */
  lag?: number;
  syncMs?: number;
  rejectsClients?: boolean;
  isEtcd?: boolean;
  isDown?: boolean;
  isLearner?: boolean;
}

/** Leader 1, whose transfers all fail. `peers` have IDs from 2. */
function leaderOf(peers: Peer[]) {
  const time = new ManualTime();
  const peer = (id: bigint) => peers[Number(id) - 2] ?? {};
  const members = [{}, ...peers].map(({ isLearner = false }: Peer, at) => ({
    id: BigInt(at + 1),
    isLearner,
  }));
  const seen: string[] = [];
  let [nowMs, abortMs, restartMs] = [900, 0, 0];
  const node = {
    id: 1n,
    isLeader: true,
    lastIndex: 100,
    transferLeadership(to: bigint) {
      if (to === node.status.transferee) return;
      if (to === 1n) restartMs = nowMs;
      else if (restartMs !== nowMs) seen.push(`${to} at ${nowMs}`);
      node.status.transferee = to === 1n ? 0n : to;
      abortMs = nowMs + 1000;
    },
    matchOf: (id: bigint) => peer(id).match ?? node.lastIndex - (peer(id).lag ?? 0),
    status: { id: 1n, transferee: 0n, persistedIndex: 1, progressOf: () => undefined },
  };
  const health = { peers: new Map(), disk: { syncsMs: [] }, isSynced: () => true };
  const events = new MemberEvents();
  const leadership = new Leadership(
    {
      electionTimeoutMs: 1000,
      electionTicks: 10,
      heartbeatIntervalMs: 100,
      requestTimeoutMs: 7000,
      leaderPriority: 0,
      redirectClients: true,
    },
    {
      node,
      events,
      health: { ...health, self: {} },
      state: { cluster: { members, member: () => undefined } },
      verdict: { isDiverged: false, defersToPeers: false, differing: new Set() },
      transport: { activeSince: (id: bigint) => (peer(id).isDown === true ? undefined : 0) },
      clock: time,
      scheduler: time,
      logger: new RecordingLogger(),
    } as never,
  );
  const pass = (ms: number, stage?: Stage, isIdle = false) => {
    for (const endMs = nowMs + ms; nowMs < endMs;) {
      nowMs += 100;
      time.advance(100);
      node.lastIndex++;
      if (nowMs === abortMs) node.status.transferee = 0n;
      Object.assign(health.disk, { stall: stage && { stage, durationMs: nowMs } });
      leadership.tick();
      if (!isIdle) node.status.persistedIndex = 2;
      for (const [at, { isEtcd, rejectsClients, syncMs, waitMs = 0 }] of peers.entries())
        health.peers.set(BigInt(at + 2), {
          rejectsClients,
          report: { syncMs },
          diskWaitMs: isEtcd === true ? undefined : waitMs,
        });
    }
    return seen;
  };
  const leaderIs = (leader: bigint) => events.roleChanged.emit({ role: 'follower', leader });
  return { leadership, node, seen, pass, leaderIs };
}

/** The transfers in a stall of 10 s. */
const attempts = (peers: Peer[], stage: Stage = 'WAL', isIdle = false) =>
  leaderOf(peers).pass(9100, stage, isIdle);

describe('a requested transfer', () => {
  it('moveLeader completes when the target leads, on a timeout, or on a stop', () => {
    const { leadership, leaderIs, pass } = leaderOf([{}, {}, { rejectsClients: true }]);
    const ends: string[] = [];
    const move = (to: bigint) =>
      leadership.moveLeader(to, (error) => ends.push(`${to} ${error?.code ?? 'leads'}`));
    for (const to of [1n, 2n, 3n]) move(to);
    leaderIs(2n);
    pass(6900);
    assert.deepEqual(ends.splice(0), ['1 leads', '2 leads']);
    pass(100);
    for (const to of [4n, 2n]) move(to);
    leadership.stop();
    move(3n);
    assert.deepEqual(ends, [
      '3 SERVER_TRANSFER_TIMEOUT',
      '4 SERVER_BAD_LEADER_TRANSFEREE',
      '2 SERVER_STOPPED',
      '3 SERVER_STOPPED',
    ]);
  });

  it('a stop waits until its successor leads, or for an election timeout, and nothing follows it', async () => {
    for (const isElected of [true, false]) {
      const { leadership, leaderIs, pass } = leaderOf([{}, {}]);
      const stopping = leadership.request({ reason: 'stop' });
      const state = () => Promise.race([stopping, Promise.resolve('waiting')]);
      pass(900);
      assert.equal(await state(), 'waiting');
      if (isElected) leaderIs(2n);
      else pass(100);
      assert.equal(await state(), undefined);
      assert.deepEqual(pass(9000, 'WAL'), ['2 at 900']);
    }
  });

  it('a stop without a connected voter, on a follower or after a halt resolves at once', async () => {
    const [alone, follower, halted] = [
      leaderOf([{ isDown: true }, { isLearner: true }]),
      leaderOf([{}]),
      leaderOf([{}]),
    ];
    follower.node.isLeader = false;
    halted.leadership.stop();
    for (const { leadership, seen } of [alone, follower, halted]) {
      await leadership.request({ reason: 'stop' });
      assert.deepEqual(seen, []);
    }
  });
});

describe('a leader with a slow disk', () => {
  it('goes to the fastest disk once a minute, and is unfit for that time', () => {
    const { leadership, pass } = leaderOf([{ syncMs: 20 }, { syncMs: 2 }]);
    leadership.slowThresholdMs = 100;
    assert.deepEqual(pass(60_200), ['3 at 1100', '3 at 61100']);
    leadership.slowThresholdMs = undefined;
    pass(59_900);
    assert.equal(leadership.hasSlowDisk, true);
    pass(100);
    assert.equal(leadership.hasSlowDisk, false);
  });

  it("stays if no disk is clearly faster, and waits for an operator's transfer", () => {
    const slow = leaderOf([{ syncMs: 60 }, { syncMs: 300 }]);
    slow.leadership.slowThresholdMs = 100;
    assert.deepEqual([slow.pass(2000), slow.leadership.blockedReason], [[], 'slow disk']);
    const { leadership, pass } = leaderOf([{}, { syncMs: 2 }]);
    leadership.slowThresholdMs = 100;
    leadership.moveLeader(2n, () => {});
    assert.deepEqual(pass(8000), ['2 at 900', '3 at 7900']);
  });
});

describe('LEAD-I1 beside a member that was restored alone', () => {
  it('its vote replaces a leader whose disk hangs', async () => {
    const { sim, right, third, lead, put } = await outvoted();
    await lead(right);
    right.hangDisk(true);
    await put('other');
    await sim.run(() => sim.leaders[0] === third, 3000, 'a transfer');
  });

  it('its priority does not get it leadership during a tie', async () => {
    const { sim, wrong, right } = await tied();
    wrong.process.member.leaderPriority.priority = 1;
    await sim.pass(90_000);
    assert.equal(sim.leaders[0], right);
  });
});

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
