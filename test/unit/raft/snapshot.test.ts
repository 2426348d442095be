/** Sending and receiving snapshots for followers that need compacted entries (Raft §7). */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  ConfChange,
  ConfChangeType,
  ConfState,
  MessageType,
  Snapshot,
} from '../../../src/pb/index.ts';
import { Disk } from '../../support/core/raft/disk.ts';
import { entriesOf, names, payload } from '../../support/core/raft/entries.ts';
import { Member } from '../../support/core/raft/member.ts';
import { Network } from '../../support/core/raft/network.ts';

const { MsgApp, MsgAppResp, MsgHeartbeat, MsgHeartbeatResp, MsgSnap, MsgTimeoutNow, MsgVote } =
  MessageType;

/**
 * A leader that has compacted its log up to entry 4 of term 1. Member 3 is partitioned, and has
 * only entry 1.
 */
function leaderAhead(): { network: Network; leader: Member; third: Member } {
  const network = new Network(3);
  const leader = network.elect(1n);
  network.isolated.add(3n);
  for (const text of ['a', 'b', 'c', 'd']) leader.raft.propose([payload(text)]);
  network.settle();
  leader.checkpoint();
  leader.raft.compact(4);
  return { network, leader, third: network.member(3n) };
}

/** Makes member 3 reject an append, which shows the leader that it has only entry 1. */
function rejectAppend(leader: Member): void {
  leader.receive({ type: MsgHeartbeatResp, from: 3n });
  const { index } = leader.sent().at(-1) ?? {};
  assert.ok(index !== undefined);
  leader.receive({ type: MsgAppResp, from: 3n, index, reject: true, rejectHint: 1, logTerm: 1 });
}

describe('snapshot: the leader', () => {
  it('a follower needs compacted entries -> MsgSnap with the newest snapshot, then only heartbeats', () => {
    const { leader } = leaderAhead();
    rejectAppend(leader);
    const [message, ...others] = leader.sent();
    assert.deepEqual([message?.type, message?.to, others], [MsgSnap, 3n, []]);
    const { confState, index, term } = message?.snapshot?.metadata ?? {};
    assert.deepEqual([index, term, confState?.voters], [5, 1, [1n, 2n, 3n]]);
    assert.equal(leader.raft.progressOf(3n)?.state, 'snapshot');
    leader.raft.propose([payload('e')]);
    leader.raft.tick();
    const types = leader.sent().filter(({ to }) => to === 3n);
    assert.deepEqual(
      types.map(({ type }) => type),
      [MsgHeartbeat],
    );
  });

  it('the snapshot is delivered -> appends resume after it, at the next heartbeat response', () => {
    const { leader } = leaderAhead();
    rejectAppend(leader);
    leader.raft.propose([payload('e')]);
    leader.sent();
    leader.raft.reportSnapshot(3n, true);
    assert.deepEqual(leader.sent(), []);
    leader.receive({ type: MsgHeartbeatResp, from: 3n });
    assert.deepEqual(
      leader.sent().map(({ type, index, entries }) => [type, index, names(entries)]),
      [[MsgApp, 5, ['6/1']]],
    );
  });

  it('a snapshot is in flight -> pendingSnapshotIndex is its index, until it is delivered or fails', () => {
    for (const isDelivered of [true, false]) {
      const { leader, third } = leaderAhead();
      assert.equal(leader.raft.pendingSnapshotIndex, Infinity);
      rejectAppend(leader);
      assert.equal(leader.raft.pendingSnapshotIndex, 5);
      assert.equal(third.raft.pendingSnapshotIndex, Infinity, 'of nobody, unless it leads');
      leader.raft.reportSnapshot(3n, isDelivered);
      assert.equal(leader.raft.pendingSnapshotIndex, Infinity);
    }
  });

  it('the snapshot fails -> sent again at the next heartbeat response', () => {
    const { leader } = leaderAhead();
    rejectAppend(leader);
    leader.sent();
    leader.raft.reportSnapshot(3n, false);
    assert.deepEqual(leader.sent(), []);
    leader.receive({ type: MsgHeartbeatResp, from: 3n });
    assert.deepEqual(
      leader.sent().map(({ type }) => type),
      [MsgSnap],
    );
  });

  it('MsgAppResp arrives before reportSnapshot -> appends resume at once', () => {
    const { leader } = leaderAhead();
    rejectAppend(leader);
    leader.raft.propose([payload('e')]);
    leader.sent();
    leader.receive({ type: MsgAppResp, from: 3n, index: 5 });
    assert.deepEqual(
      leader.sent().map(({ type, index, entries }) => [type, index, names(entries)]),
      [[MsgApp, 5, ['6/1']]],
    );
    leader.raft.reportSnapshot(3n, true);
    assert.equal(leader.raft.progressOf(3n)?.state, 'replicate');
  });

  it('a follower that is not recently active -> no snapshot', () => {
    const confState = ConfState.create({ voters: [1n, 2n, 3n] });
    const disk = Disk.of({
      hardState: { term: 1, vote: 0n, commit: 5 },
      snapshot: { index: 5, term: 1 },
      applied: 5,
      confState,
    });
    const leader = new Member({ id: 1n, disk });
    leader.raft.campaign();
    leader.settle();
    leader.receive({ type: MessageType.MsgVoteResp });
    leader.receive({ type: MsgAppResp, index: 5, reject: true, rejectHint: 0 });
    leader.sent();
    leader.raft.reportUnreachable(3n);
    assert.equal(leader.raft.progressOf(3n)?.isActive, false);
    assert.equal(leader.raft.progressOf(2n)?.state, 'snapshot');
  });

  it('no snapshot, one older than the log, or one whose ConfState lacks the follower -> none is sent', () => {
    const unfit = [
      { index: 0, term: 0 },
      { index: 3, term: 1 },
      { index: 5, term: 1, confState: ConfState.create({ voters: [1n, 2n] }) },
    ];
    for (const checkpoint of unfit) {
      const { leader } = leaderAhead();
      Object.assign(leader.disk.checkpoint, checkpoint);
      rejectAppend(leader);
      assert.deepEqual(leader.sent(), []);
      assert.equal(leader.raft.progressOf(3n)?.state, 'probe');
    }
  });
});

/** A snapshot at `index` and `term`, by default with voters 1 to 3. */
function snapshotOf(index: number, term: number, voters = [1n, 2n, 3n]): Snapshot {
  const confState = ConfState.create({ voters });
  return Snapshot.create({ data: payload('data'), metadata: { index, term, confState } });
}

/** Member 1 with entries of terms 1, 1, 2; two are committed, one is applied. */
function follower(): Member {
  const confState = ConfState.create({ voters: [1n, 2n] });
  const hardState = { term: 2, vote: 0n, commit: 2 };
  const entries = entriesOf([1, 1, 2]);
  return new Member({ id: 1n, disk: Disk.of({ hardState, confState, entries, applied: 1 }) });
}

describe('snapshot: the follower', () => {
  it('a newer snapshot -> replaces the log and configuration; the response waits until it is persisted', () => {
    const member = follower();
    member.receive({ type: MsgSnap, term: 3, snapshot: snapshotOf(7, 3) });
    const { raft } = member;
    assert.deepEqual([raft.isInstalling, raft.firstIndex, raft.lastIndex], [true, 8, 7]);
    assert.deepEqual([raft.commitIndex, raft.appliedIndex, raft.persistedIndex], [7, 1, 2]);
    assert.deepEqual(raft.confState.voters, [1n, 2n, 3n]);
    const ready = member.take();
    assert.deepEqual(ready.snapshot?.data, payload('data'));
    assert.deepEqual([ready.mustSync, ready.hardState?.commit, ready.entries], [true, 7, []]);
    assert.deepEqual([ready.messages, ready.committedEntries], [[], []]);
    assert.deepEqual(
      ready.messagesAfterPersist.map(({ type, index, reject }) => [type, index, reject]),
      [[MsgAppResp, 7, false]],
    );
    assert.equal(raft.hasReady(), false);
  });

  for (const state of [
    { voters: [2n, 3n], learners: [1n] },
    { voters: [2n, 3n], votersOutgoing: [1n, 2n], learnersNext: [1n] },
    { voters: [1n, 4n], votersOutgoing: [1n, 2n], autoLeave: true },
  ]) {
    it(`a snapshot with ${Object.keys(state).join(', ')} -> that configuration`, () => {
      const [member, confState] = [follower(), ConfState.create(state)];
      const snapshot = Snapshot.create({ metadata: { index: 7, term: 3, confState } });
      member.receive({ type: MsgSnap, term: 3, snapshot });
      assert.deepEqual([member.raft.commitIndex, member.raft.confState], [7, confState]);
    });
  }

  it('RAFT-I11: until it is installed -> the member applies nothing and does not campaign, but still responds', () => {
    const member = follower();
    member.receive({ type: MsgSnap, term: 3, snapshot: snapshotOf(7, 3) });
    member.take();
    const { raft } = member;
    const next = entriesOf([3, 3], 8);
    member.receive({ type: MsgApp, index: 7, logTerm: 3, entries: next, commit: 9 });
    const ready = member.take();
    assert.deepEqual([names(ready.entries), ready.committedEntries], [['8/3', '9/3'], []]);
    assert.equal(ready.messagesAfterPersist[0]?.index, 9);
    member.receive({ type: MsgHeartbeat, commit: 9 });
    assert.deepEqual(
      member.take().messages.map(({ type }) => type),
      [MsgHeartbeatResp],
    );
    assert.equal(raft.campaign(), false);
    member.receive({ type: MsgTimeoutNow });
    assert.equal(raft.role, 'follower');
    member.sync();
    member.sync();
    assert.deepEqual([raft.persistedIndex, raft.hasReady()], [9, false]);
    raft.applied(7);
    assert.deepEqual([raft.isInstalling, raft.appliedIndex], [false, 7]);
    assert.deepEqual(names(member.take().committedEntries), ['8/3', '9/3']);
    assert.equal(raft.campaign(), true);
  });

  it('RAFT-I11: committed entries that were returned but not applied are superseded', () => {
    const change = ConfChange.create({ type: ConfChangeType.ConfChangeAddNode, nodeId: 4n });
    const network = new Network(2);
    const leader = network.elect(1n);
    leader.raft.proposeConfChange(change);
    const member = network.member(2n);
    for (const message of leader.sent()) member.raft.step(message);
    member.take();
    member.sync();
    member.receive({ type: MsgHeartbeat, from: 1n, commit: 2 });
    assert.deepEqual(names(member.take().committedEntries).at(-1), '2/1');
    member.receive({ type: MsgSnap, from: 1n, snapshot: snapshotOf(7, 1) });
    assert.throws(() => member.raft.applied(1), { name: 'InvariantError' });
    assert.throws(() => member.raft.applyConfChange(change), { name: 'InvariantError' });
    member.take();
    assert.deepEqual(member.batches, []);
    assert.throws(() => member.raft.applied(7), { name: 'InvariantError' }, 'it is not on disk');
    member.settle();
    assert.deepEqual([member.raft.appliedIndex, member.raft.confState.voters.length], [7, 3]);
  });

  it('a write of the old log completes after the snapshot arrived -> the snapshot is not marked persisted', () => {
    const member = follower();
    member.receive({ type: MsgApp, term: 2, index: 3, logTerm: 2, entries: entriesOf([2, 2], 4) });
    member.take();
    member.receive({ type: MsgSnap, term: 3, snapshot: snapshotOf(7, 3) });
    member.take();
    member.sync();
    assert.equal(member.raft.persistedIndex, 2);
    member.sync();
    assert.equal(member.raft.persistedIndex, 7);
  });

  const ignored: [string, Snapshot, number][] = [
    ['at the commit index', snapshotOf(2, 1), 2],
    ['at the applied index', snapshotOf(1, 1), 2],
    ['whose ConfState lacks this member', snapshotOf(7, 3, [2n, 3n]), 2],
  ];
  for (const [what, snapshot, responseIndex] of ignored) {
    it(`a snapshot ${what} -> ignored, and acknowledged with the commit index`, () => {
      const member = follower();
      member.receive({ type: MsgSnap, term: 3, snapshot });
      assert.equal(member.raft.isInstalling, false);
      assert.deepEqual(
        member.sent().map(({ type, index }) => [type, index]),
        [[MsgAppResp, responseIndex]],
      );
      assert.deepEqual([member.raft.lastIndex, member.raft.confState.voters.length], [3, 2]);
    });
  }

  it('a snapshot whose last entry is in the log -> only the commit index advances', () => {
    const member = follower();
    member.receive({ type: MsgSnap, term: 3, snapshot: snapshotOf(3, 2) });
    assert.deepEqual([member.raft.isInstalling, member.raft.commitIndex], [false, 3]);
    assert.deepEqual([member.raft.firstIndex, member.raft.confState.voters], [1, [1n, 2n]]);
    assert.equal(member.sent()[0]?.index, 3);
  });

  it('a second snapshot during an install -> ignored; the response has the index of the first', () => {
    const member = follower();
    member.receive({ type: MsgSnap, term: 3, snapshot: snapshotOf(7, 3) });
    member.take();
    member.receive({ type: MsgSnap, term: 3, snapshot: snapshotOf(9, 3) });
    const ready = member.take();
    assert.deepEqual([ready.snapshot, ready.messagesAfterPersist[0]?.index], [undefined, 7]);
  });

  it('a crash before it is persisted -> the snapshot is lost; after -> restarts from it', () => {
    for (const [records, applied] of [
      [0, 1],
      [1, 7],
    ]) {
      const member = follower();
      member.receive({ type: MsgSnap, term: 3, snapshot: snapshotOf(7, 3) });
      member.take();
      member.crash(records);
      assert.deepEqual([member.raft.appliedIndex, member.raft.isInstalling], [applied, false]);
    }
  });

  it('a vote request during an install -> granted only if the log is as up-to-date as the snapshot', () => {
    for (const [index, reject] of [
      [6, true],
      [7, false],
    ] as const) {
      const member = follower();
      member.receive({ type: MsgSnap, term: 3, snapshot: snapshotOf(7, 3) });
      member.take();
      member.receive({ type: MsgVote, from: 3n, term: 4, index, logTerm: 3 });
      assert.equal(member.take().messagesAfterPersist[0]?.reject, reject);
    }
  });
});

describe('snapshot: leader and follower', () => {
  it('a lagging follower -> installs the snapshot, catches up, and counts towards the quorum again', () => {
    const { network, leader, third } = leaderAhead();
    network.isolated.clear();
    leader.raft.tick();
    network.settle();
    leader.raft.reportSnapshot(3n, true);
    leader.raft.tick();
    network.settle();
    assert.deepEqual([third.raft.firstIndex, third.raft.appliedIndex], [6, 5]);
    assert.equal(third.digest, leader.digest);
    network.isolated.add(2n);
    leader.raft.propose([payload('e')]);
    network.settle();
    assert.equal(leader.raft.commitIndex, 6);
  });
});
