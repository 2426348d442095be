import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { MemberNodeOptions } from '../../../../../src/member/runtime/node/ports.ts';
import { QuickElection } from '../../../../../src/member/runtime/node/quick-election.ts';
import { type Message, MessageType } from '../../../../../src/pb/index.ts';
import { payload } from '../../../../support/core/raft/entries.ts';
import { Network } from '../../../../support/core/raft/network.ts';
import { ManualTime } from '../../../../support/peer/manual-time.ts';

const OPTIONS = { heartbeatIntervalMs: 100, electionTimeoutMs: 1000 } as MemberNodeOptions;

/** Members 2 and 3 find leader 1 gone. Raft never ticks, so no election timer helps. */
function setUp(syncMs = 1) {
  const network = new Network(3, { preVote: true, checkQuorum: true });
  const one = network.elect(1n);
  const [two, three] = [network.member(2n), network.member(3n)];
  const time = new ManualTime();
  for (const { raft } of [two, three])
    new QuickElection(OPTIONS, { raft, clock: time, scheduler: time, wake() {} }).peerGone(1n);
  /** Runs for 1.9 s, and returns when a member first led. `delivers` sees every message. */
  const run = (delivers: (message: Message) => boolean = () => true): number => {
    let electedMs = Infinity;
    for (let ms = 1; ms < 1900; ms++) {
      time.advance(1);
      for (const member of [two, three]) {
        if (member.raft.hasReady()) member.take();
        const canSync = () => ms % syncMs === 0 || member.writes[0]?.mustSync === false;
        while (member.writes.length > 0 && canSync()) member.sync();
        for (const message of member.outbox.splice(0))
          if (message.to !== 1n && delivers(message)) network.member(message.to).receive(message);
        if (member.raft.role === 'leader') electedMs = Math.min(electedMs, ms);
      }
    }
    return electedMs;
  };
  const outcome = () => [two.raft.leader, three.raft.leader, two.raft.term];
  return { one, two, three, run, outcome };
}

describe('quick election', () => {
  it('the lowest ID leads within a fifth of a heartbeat interval', () => {
    const { run, outcome } = setUp();
    assert.ok(run() < 20);
    assert.deepEqual(outcome(), [2n, 2n, 2]);
  });

  it('syncs take longer than a round -> the first candidate is not disturbed', () => {
    const { run, outcome } = setUp(450);
    run();
    assert.deepEqual(outcome(), [2n, 2n, 2]);
  });

  for (const name of ['MsgVote', 'MsgVoteResp'] as const) {
    it(`the first ${name} is lost -> the candidate wins the following term`, () => {
      const { run, outcome } = setUp();
      assert.ok(run(({ type, term }) => type !== MessageType[name] || term > 2) < 300);
      assert.deepEqual(outcome(), [2n, 2n, 3]);
    });
  }

  it('the leader is back with an entry for the voter, after its pre-vote -> that voter is elected', () => {
    const { one, three, run, outcome } = setUp();
    one.raft.propose([payload('late')], false);
    const appends = one.sent().filter(({ to }) => to === 3n);
    const electedMs = run(({ type }) => {
      if (type === MessageType.MsgVote) for (const late of appends.splice(0)) three.receive(late);
      return true;
    });
    assert.ok(electedMs < 300);
    assert.deepEqual(outcome(), [3n, 3n, 3]);
  });

  it('the leader is back before the first pre-vote -> nobody campaigns', () => {
    const { two, three, run, outcome } = setUp();
    for (const member of [two, three]) member.receive({ type: MessageType.MsgHeartbeat, from: 1n });
    assert.equal(run(), Infinity);
    assert.deepEqual(outcome(), [1n, 1n, 1]);
  });
});
