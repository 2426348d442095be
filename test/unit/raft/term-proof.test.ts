/** The cases of decision 0029. `SafetyChecker` fails a test if any read index is stale. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ConfChange, ConfChangeType, type Message, MessageType } from '../../../src/pb/index.ts';
import { payload } from '../../support/core/raft/entries.ts';
import type { MemberOptions } from '../../support/core/raft/member.ts';
import { Network } from '../../support/core/raft/network.ts';
import { SafetyChecker } from '../../support/core/raft/safety-checker.ts';

const { MsgHeartbeat, MsgReadIndex, MsgReadIndexResp } = MessageType;

/** Member 1 leads. */
function cluster(size: number, options: Omit<MemberOptions, 'id'> = {}) {
  const network = new Network(size, { followerConfirmation: true, ...options });
  const checker = new SafetyChecker();
  network.elect(1n);
  let reads = 0;
  /** Starts a read, and returns the messages that it causes. */
  const read = (id: bigint): Message[] => {
    const context = Uint8Array.of(++reads);
    checker.check(network.members.values());
    checker.recordRead(context);
    assert.equal(network.member(id).raft.readIndex(context), 'pending');
    return network.member(id).sent();
  };
  /** One hop, which ignores partitions. Returns the messages that it causes. */
  const deliver = (messages: readonly Message[]): Message[] =>
    messages.flatMap((message) => {
      network.member(message.to).receive(message);
      return network.member(message.to).sent();
    });
  /** Delivers all messages to `ids`. Checks the reads that this completes, and returns their number. */
  const completeAmong = (ids: readonly bigint[], messages: readonly Message[]): number => {
    for (let next = messages; next.length > 0;)
      next = deliver(next.filter(({ to }) => ids.includes(to)));
    const count = ids.flatMap((id) => network.member(id).readStates).length;
    checker.check(network.members.values());
    return count;
  };
  /** The others elect `successor`, which commits an entry. */
  const depose = (unaware: readonly bigint[], successor: bigint): void => {
    for (const id of unaware) network.isolated.add(id);
    assert.equal(network.elect(successor).raft.role, 'leader');
  };
  return { network, read, deliver, completeAmong, depose };
}

const types = (messages: readonly Message[]) => messages.map(({ type }) => type);

describe("RAFT-I16: a follower's request as its confirmation", () => {
  it('three voters -> the leader responds without heartbeats, even while its own read waits', () => {
    const { read, deliver, completeAmong } = cluster(3);
    read(1n);
    const responses = deliver(read(2n));
    assert.deepEqual(types(responses), [MsgReadIndexResp]);
    assert.equal(completeAmong([1n, 2n], responses), 1);
  });

  it('five voters -> one other response is enough', () => {
    const { read, deliver } = cluster(5);
    const heartbeat = deliver(read(2n)).filter(({ to }) => to === 3n);
    assert.deepEqual(types(deliver(deliver(heartbeat))), [MsgReadIndexResp]);
  });

  it("no proof, as from etcd -> heartbeats; a request never sets `term`, which etcd's raft forbids", () => {
    const { read, deliver } = cluster(3);
    const requests = read(2n).map((request) => ({ ...request, logTerm: 0 }));
    assert.equal(requests[0]?.term, 0);
    assert.deepEqual(types(deliver(requests)), [MsgHeartbeat, MsgHeartbeat]);
  });

  it('turned off -> a follower sends no proof, and a leader counts none', () => {
    const { read, deliver } = cluster(3, { followerConfirmation: false });
    const [request] = read(2n);
    assert.equal(request?.logTerm, 0);
    assert.deepEqual(types(deliver([{ ...request, logTerm: 1 }])), [MsgHeartbeat, MsgHeartbeat]);
  });

  it('a deposed leader and one follower of five -> no read', () => {
    const { read, completeAmong, depose } = cluster(5);
    depose([1n, 2n], 3n);
    assert.equal(completeAmong([1n, 2n], read(2n)), 0);
  });

  it('a deposed leader and a learner -> no read', () => {
    const { read, completeAmong, depose } = cluster(4, { voters: [1n, 2n, 3n], learners: [4n] });
    depose([1n, 4n], 3n);
    assert.equal(completeAmong([1n, 4n], read(4n)), 0);
  });

  it('a deposed leader and a removed voter that has not noticed -> no read', () => {
    const { network, read, completeAmong, depose } = cluster(4);
    network.isolated.add(4n);
    const change = ConfChange.create({ type: ConfChangeType.ConfChangeRemoveNode, nodeId: 4n });
    network.member(1n).raft.proposeConfChange(change);
    network.settle();
    depose([1n], 3n);
    assert.equal(completeAmong([1n, 4n], read(4n)), 0);
  });

  it('a request is delayed or duplicated -> it confirms no newer read of a deposed leader', () => {
    const { read, completeAmong, depose } = cluster(3);
    const delayed = read(2n);
    depose([1n], 3n);
    read(1n);
    assert.equal(completeAmong([1n], [...delayed, ...delayed]), 0);
    read(1n);
    assert.equal(completeAmong([1n], []), 0);
  });

  it('a follower has voted for a transferee, and restarts -> it discards the old response', () => {
    const { network, read, deliver, completeAmong } = cluster(3);
    const delayed = read(2n);
    network.member(1n).raft.transferLeadership(3n);
    completeAmong([2n, 3n], network.member(1n).sent());
    network.member(2n).crash();
    const responses = deliver(delayed);
    assert.deepEqual(types(responses), [MsgReadIndexResp]);
    assert.equal(completeAmong([2n], responses), 0);
  });

  it('a request of a later term reaches a deposed leader -> no read', () => {
    const { read, deliver, completeAmong, depose } = cluster(3);
    depose([1n], 3n);
    const sent = deliver(read(2n).map((request) => ({ ...request, to: 1n })));
    assert.equal(completeAmong([2n], sent), 0);
    assert.deepEqual(types(sent), [MsgHeartbeat, MsgHeartbeat]);
  });

  it("a request is relayed by a member of the deposed leader's term -> no read", () => {
    const { read, deliver, completeAmong, depose } = cluster(4, {
      voters: [1n, 2n, 3n],
      learners: [4n],
    });
    depose([1n, 4n], 3n);
    const relayed = deliver(read(2n).map((request) => ({ ...request, to: 4n })));
    assert.equal(completeAmong([2n], deliver(relayed)), 0);
    assert.deepEqual([types(relayed), relayed[0]?.logTerm], [[MsgReadIndex], 0]);
  });

  it('the leader has not committed in its term -> the read waits for that commit', () => {
    const { network, read, deliver, completeAmong } = cluster(3);
    network.member(1n).raft.propose([payload('committed, as only member 1 knows')]);
    deliver(deliver(network.member(1n).sent()));
    network.member(3n).raft.campaign();
    const hop = (messages: Message[]) => deliver(messages.filter(({ to }) => to !== 1n));
    const acknowledgements = hop(hop(hop(network.member(3n).sent())));
    assert.equal(completeAmong([2n, 3n], read(2n)), 0);
    assert.equal(completeAmong([2n, 3n], acknowledgements), 1);
  });
});
