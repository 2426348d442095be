import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Scheduler } from '../../../../../src/base/ports/scheduler.ts';
import { Leadership } from '../../../../../src/server/member/peers/leadership.ts';

/** A leader with an election timeout of 1 s, whose heartbeats of time 0 a quorum has confirmed. */
function setUp() {
  const time = { nowMs: 0 };
  let sent = 0;
  const raft = {
    role: 'leader' as const,
    term: 2,
    leader: 1n,
    transferee: 0n,
    isSoleVoter: false,
    confirmedHeartbeat: 0,
    numberHeartbeats: () => ++sent,
  };
  const seen: string[] = [];
  const after = (ms: number) => seen.push(`in ${Math.round(ms)} ms`);
  const leadership = new Leadership(
    { electionTimeoutMs: 1000 },
    {
      raft,
      clock: { monotonicMs: () => time.nowMs, wallMs: () => 0 },
      scheduler: { after } as unknown as Scheduler,
    },
  );
  const confirm = () =>
    leadership.confirm({ run: () => seen.push('leads'), fail: ({ code }) => seen.push(code) });
  const respondAndTick = (ms: number) => {
    raft.confirmedHeartbeat = sent;
    time.nowMs = ms;
    return leadership.tick();
  };
  assert.deepEqual([respondAndTick(0), respondAndTick(100)], [false, true]);
  return { leadership, raft, time, seen, confirm, respondAndTick };
}

describe('leadership', () => {
  it('NODE-I13: leadership stays confirmed for half an election timeout after the heartbeats were sent', () => {
    const { time, seen, confirm } = setUp();
    time.nowMs = 499;
    confirm();
    time.nowMs = 500;
    confirm();
    assert.deepEqual(seen, ['leads']);
  });

  it('NODE-I13: after a pause, responses to older heartbeats confirm nothing', () => {
    const { time, seen, confirm, respondAndTick } = setUp();
    time.nowMs = 5000;
    confirm();
    respondAndTick(5000);
    confirm();
    assert.deepEqual(seen, []);
    // However long the round trip is, heartbeats confirm the requests that arrived before them.
    respondAndTick(5900);
    assert.deepEqual(seen, ['leads']);
  });

  it('NODE-I13: during a transfer requests wait, and fail once another member leads', () => {
    const { raft, seen, confirm, respondAndTick } = setUp();
    raft.transferee = 2n;
    confirm();
    Object.assign(raft, { role: 'follower', term: 3, leader: 2n });
    assert.equal(respondAndTick(200), false);
    confirm();
    assert.deepEqual(seen, ['SERVER_NOT_LEADER', 'SERVER_NOT_LEADER']);
  });

  it('a confirmation does not carry over to another term; a sole voter needs none', () => {
    const { leadership, raft, seen, confirm } = setUp();
    raft.term = 4;
    confirm();
    raft.isSoleVoter = true;
    confirm();
    leadership.stop();
    assert.deepEqual(seen, ['leads', 'SERVER_NOT_LEADER']);
  });

  it("NODE-I30: after an election, a revocation waits until the old leader's confirmation has expired", () => {
    const { leadership, time, seen } = setUp();
    leadership.afterPredecessors(() => seen.push('now'));
    time.nowMs = 551;
    leadership.afterPredecessors(() => seen.push('now'));
    assert.deepEqual(seen, ['in 450 ms', 'now']);
  });
});
