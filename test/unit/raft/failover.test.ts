/** Bound proposals, and forgetting a leader (decision 0025). */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { MessageType } from '../../../src/pb/index.ts';
import { payload } from '../../support/core/raft/entries.ts';
import { Network } from '../../support/core/raft/network.ts';

function clusterOf(preVote = true) {
  const network = new Network(3, { preVote, checkQuorum: true });
  return { network, one: network.elect(1n), two: network.member(2n), three: network.member(3n) };
}

describe('failover', () => {
  for (const [leaders, appended] of [
    [[], 1],
    [[3n], 0],
    [[3n, 1n], 0],
  ] as const) {
    it(`RAFT-I14: a proposal bound to its term that arrives ${leaders.length} terms later appends ${appended} entries`, () => {
      const { network, one, two } = clusterOf();
      assert.deepEqual(two.raft.propose([payload('a')], true), {
        kind: 'forwarded',
        to: 1n,
        term: 1,
      });
      const [proposal] = two.sent();
      for (const leader of leaders) {
        two.raft.transferLeadership(leader);
        network.settle();
        assert.equal(two.raft.leader, leader);
      }
      const { lastIndex } = two.raft;
      one.receive({ ...proposal });
      network.settle();
      assert.equal(two.raft.lastIndex, lastIndex + appended);
    });
  }

  it('one follower forgets the leader -> no election; a majority -> one without any tick', () => {
    const { network, two, three } = clusterOf();
    const campaign = () => {
      two.raft.campaign();
      network.settle();
      return [two.raft.role, two.raft.term];
    };
    assert.ok(two.raft.forgetLeader());
    assert.deepEqual(campaign(), ['pre-candidate', 1]);
    assert.ok(three.raft.forgetLeader());
    assert.deepEqual(campaign(), ['leader', 2]);
  });

  it('two pre-votes cross -> the lower ID wins the next term, without a split vote', () => {
    const { network, two, three } = clusterOf();
    network.isolated.add(1n);
    for (const { raft } of [two, three]) assert.ok(raft.forgetLeader() && raft.campaign());
    for (let hops = 0; hops < 4; hops++) {
      const inFlight = [...two.sent(), ...three.sent()].filter(({ to }) => to !== 1n);
      for (const message of inFlight) network.member(message.to).receive(message);
      assert.deepEqual([two.raft.hasWithdrawn, three.raft.hasWithdrawn], [false, hops < 2]);
    }
    assert.deepEqual([two.raft.role, two.raft.term], ['leader', 2]);
  });

  it('RAFT-I12: a forgotten leader is back -> a vote request overrides its lease, a pre-vote does not', () => {
    const { two, three } = clusterOf();
    assert.ok(two.raft.forgetLeader());
    const termsAfter = (type: MessageType) =>
      [two, three].map((member) => {
        member.receive({ type: MessageType.MsgHeartbeat, from: 1n });
        member.sent();
        member.receive({ type, from: 5n - member.id, term: 2, index: 9, logTerm: 1 });
        return member.sent().map(({ term }) => term);
      });
    assert.deepEqual(termsAfter(MessageType.MsgPreVote), [[], []]);
    assert.deepEqual(termsAfter(MessageType.MsgVote), [[2], []]);
  });

  it('each sync takes several election timeouts -> a transfer succeeds in the next term', () => {
    const { network, two, three } = clusterOf();
    two.receive({ type: MessageType.MsgTimeoutNow, from: 1n });
    for (let ticks = 1; ticks <= 100; ticks++) {
      for (const member of [two, three]) {
        member.raft.tick();
        if (member.raft.hasReady()) member.take();
        while (ticks % 35 === 0 && member.writes.length > 0) member.sync();
      }
      for (const message of [...two.outbox.splice(0), ...three.outbox.splice(0)])
        if (message.to !== 1n) network.member(message.to).receive(message);
    }
    assert.deepEqual([two.raft.role, three.raft.leader, three.raft.term], ['leader', 2n, 2]);
  });

  it('forgetLeader has no effect without PreVote, or on the leader', () => {
    for (const { raft } of [clusterOf(false).two, clusterOf().one]) {
      assert.deepEqual([raft.forgetLeader(), raft.leader], [false, 1n]);
    }
  });
});
