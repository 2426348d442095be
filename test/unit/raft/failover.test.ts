/** Bound proposals, and forgetting a leader (decision 0025). */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { payload } from '../../support/raft/entries.ts';
import { Network } from '../../support/raft/network.ts';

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
    }
    assert.deepEqual([two.raft.hasWithdrawn, three.raft.hasWithdrawn], [false, true]);
    assert.deepEqual([two.raft.role, two.raft.term], ['leader', 2]);
  });

  it('forgetLeader has no effect without PreVote, or on the leader', () => {
    for (const { raft } of [clusterOf(false).two, clusterOf().one]) {
      assert.deepEqual([raft.forgetLeader(), raft.leader], [false, 1n]);
    }
  });
});
