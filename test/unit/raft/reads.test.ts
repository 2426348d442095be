import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ConfChange, ConfChangeType, MessageType } from '../../../src/pb/index.ts';
import { payload } from '../../support/core/raft/entries.ts';
import { Member } from '../../support/core/raft/member.ts';
import { Network } from '../../support/core/raft/network.ts';

const context = (byte: number): Uint8Array => Uint8Array.of(byte);

function takeReadStates(member: Member): [number | undefined, number][] {
  member.settle();
  return member.readStates.splice(0).map(({ context: [byte], index }) => [byte, index]);
}

describe('reads', () => {
  it('a single voter -> responds at once, after an entry of its term is committed', () => {
    const member = new Member({ id: 1n, voters: [1n] });
    assert.equal(member.raft.readIndex(context(1)), 'no-leader');
    member.raft.campaign();
    member.take();
    member.sync();
    assert.equal(member.raft.role, 'leader');
    assert.equal(member.raft.readIndex(context(2)), 'pending');
    assert.deepEqual(member.take().readStates, []);
    assert.deepEqual(takeReadStates(member), [[2, 1]]);
    assert.equal(member.raft.readIndex(context(3)), 'pending');
    assert.deepEqual(member.take().readStates, [{ context: context(3), index: 1 }]);
  });

  it('RAFT-I8: a leader -> one heartbeat round acknowledged by a quorum confirms all earlier reads', () => {
    const network = new Network(3);
    const leader = network.elect(1n);
    leader.raft.readIndex(context(1));
    leader.raft.propose([payload('a')]);
    leader.raft.readIndex(context(2));
    const heartbeat = leader.sent().findLast(({ type }) => type === MessageType.MsgHeartbeat);
    assert.deepEqual(takeReadStates(leader), []);
    leader.receive({ type: MessageType.MsgHeartbeatResp, from: 3n, context: heartbeat?.context });
    assert.deepEqual(takeReadStates(leader), [
      [1, 1],
      [2, 1],
    ]);
  });

  it('RAFT-I8: a leader partitioned from the majority -> no read index', () => {
    const network = new Network(3);
    const leader = network.elect(1n);
    network.isolated.add(1n);
    leader.raft.readIndex(context(1));
    network.settle();
    assert.deepEqual(takeReadStates(leader), []);
  });

  it('RAFT-I13: a deposed leader gets a repeated request and an old response -> no read index', () => {
    const network = new Network(3);
    const [leader, slow] = [network.elect(1n), network.member(2n)];
    // Like etcd before 3.6.9, the follower retries with the same context. Its link delivers the
    // first request, and delays all that follows.
    slow.raft.readIndex(context(7));
    slow.raft.readIndex(context(7));
    const [request, ...delayed] = slow.sent();
    leader.receive({ ...request });
    for (const heartbeat of leader.sent()) network.member(heartbeat.to).receive(heartbeat);
    delayed.push(...slow.sent());
    network.settle();
    assert.deepEqual(takeReadStates(slow), [[7, 1]]);

    network.isolated.add(1n);
    assert.equal(network.elect(3n).raft.commitIndex, 2);
    leader.raft.readIndex(context(8));
    assert.deepEqual(
      delayed.map(({ type }) => type),
      [MessageType.MsgReadIndex, MessageType.MsgHeartbeatResp],
    );
    for (const message of delayed) leader.receive(message);
    assert.equal(leader.raft.role, 'leader');
    assert.deepEqual(takeReadStates(leader), []);
  });

  it('RAFT-I13: a response from an earlier term of the same leader -> confirms nothing', () => {
    const network = new Network(3);
    const [leader, slow] = [network.elect(1n), network.member(2n)];
    leader.raft.readIndex(context(1));
    slow.receive({ ...leader.sent().find(({ to }) => to === 2n) });
    const [delayed] = slow.sent();
    network.elect(3n);
    network.elect(1n);
    leader.raft.readIndex(context(2));
    const heartbeat = leader.sent().find(({ type }) => type === MessageType.MsgHeartbeat);
    assert.deepEqual(heartbeat?.context, delayed?.context, 'each term counts from the start');
    leader.receive({ ...delayed });
    assert.deepEqual(takeReadStates(leader), []);
  });

  it('several reads before a Ready -> one heartbeat for each follower', () => {
    const leader = new Network(3).elect(1n);
    for (const byte of [1, 2, 3]) leader.raft.readIndex(context(byte));
    assert.deepEqual(
      leader.sent().map(({ to }) => to),
      [2n, 3n],
    );
  });

  it('a commit -> the Ready that applies it also sends it to all followers, for their serializable reads', () => {
    const leader = new Network(3).elect(1n);
    leader.raft.propose([payload('a')]);
    leader.sent();
    leader.receive({ type: MessageType.MsgAppResp, from: 2n, index: 2 });
    const { committedEntries, messages } = leader.take();
    assert.equal(committedEntries.length, 1);
    assert.deepEqual(
      messages.map(({ to, commit }) => `${to}: ${commit}`),
      ['2: 2', '3: 2'],
    );
  });

  it('a lost heartbeat round -> the next heartbeat confirms the read', () => {
    const network = new Network(3);
    const leader = network.elect(1n);
    leader.raft.readIndex(context(1));
    leader.sent();
    leader.raft.tick();
    network.settle();
    assert.deepEqual(takeReadStates(leader), [[1, 1]]);
  });

  it('reads before the first commit of a term -> wait for it, then share one round', () => {
    const network = new Network(3);
    network.elect(1n);
    const leader = network.member(2n);
    leader.raft.campaign();
    leader.settle();
    leader.receive({ type: MessageType.MsgVoteResp, from: 3n });
    leader.raft.readIndex(context(1));
    leader.raft.readIndex(context(2));
    leader.settle();
    const rounds = leader.outbox.filter(({ type }) => type === MessageType.MsgHeartbeat);
    assert.equal(rounds.length, 0);
    network.settle();
    assert.deepEqual(takeReadStates(leader), [
      [1, 2],
      [2, 2],
    ]);
  });

  it('a follower -> forwards the request and gets the read index from the leader', () => {
    const network = new Network(3);
    network.elect(1n);
    const follower = network.member(3n);
    assert.equal(follower.raft.readIndex(context(7)), 'pending');
    network.settle();
    assert.deepEqual(takeReadStates(follower), [[7, 1]]);
    assert.deepEqual(takeReadStates(network.member(1n)), []);
  });

  it('pendingReadsMax: reached -> further reads are rejected until some are confirmed', () => {
    const network = new Network(3, { pendingReadsMax: 2 });
    const leader = network.elect(1n);
    const outcomes = [1, 2, 3].map((byte) => leader.raft.readIndex(context(byte)));
    assert.deepEqual(outcomes, ['pending', 'pending', 'too-many-reads']);
    network.settle();
    assert.equal(leader.raft.readIndex(context(3)), 'pending');
  });

  it('the voters that a read waits for are removed -> the remaining quorum confirms it', () => {
    const network = new Network(2);
    const leader = network.elect(1n);
    const change = { type: ConfChangeType.ConfChangeRemoveNode, nodeId: 2n };
    leader.raft.proposeConfChange(ConfChange.create(change));
    leader.settle();
    leader.raft.readIndex(context(1));
    leader.receive({ type: MessageType.MsgAppResp, from: 2n, index: 2 });
    assert.deepEqual(takeReadStates(leader), [[1, 1]]);
  });
});
