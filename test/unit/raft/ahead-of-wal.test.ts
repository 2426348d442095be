/** A member that applies and receives entries ahead of its own WAL. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ConfChange, ConfState, EntryType, MessageType } from '../../../src/pb/index.ts';
import { InflightWindow } from '../../../src/raft/inflight-window.ts';
import { Disk } from '../../support/core/raft/disk.ts';
import { entriesOf, entry, names, payload } from '../../support/core/raft/entries.ts';
import { Member } from '../../support/core/raft/member.ts';
import { Network } from '../../support/core/raft/network.ts';

const { MsgApp, MsgAppResp, MsgPreVote } = MessageType;

/** A follower that has synced three entries of term 1, of which two are committed. */
function followerOf(aheadBytesMax = 1000): Member {
  const disk = Disk.of({
    confState: ConfState.create({ voters: [1n, 2n, 3n] }),
    hardState: { term: 1, vote: 0n, commit: 2 },
    entries: entriesOf([1, 1, 1]),
  });
  const member = new Member({ id: 1n, disk, aheadBytesMax });
  member.settle();
  return member;
}

/** Appends entry 4 in term 2, which stays unsynced for two ticks. */
function lateFollowerOf(aheadBytesMax?: number): Member {
  const member = followerOf(aheadBytesMax);
  member.receive({ type: MsgApp, term: 2, index: 3, logTerm: 1, entries: [entry(4, 2)] });
  assert.deepEqual(member.take().messages, []);
  member.raft.tick();
  member.raft.tick();
  return member;
}

function append(member: Member, entries: ReturnType<typeof entriesOf>, commit: number) {
  const index = (entries[0]?.index ?? 0) - 1;
  member.receive({ type: MsgApp, index, logTerm: member.raft.termOf(index) ?? 1, entries, commit });
  return member.take();
}

describe('applying ahead of the WAL', () => {
  it('RAFT-I3: committed entries are returned before they are persisted, and no others', () => {
    const { committedEntries } = append(followerOf(), entriesOf([1, 1], 4), 4);
    assert.deepEqual(names(committedEntries), ['3/1', '4/1']);
  });

  it('RAFT-I3: a configuration change, and all after it, waits until it is persisted', () => {
    const member = followerOf();
    const data = ConfChange.encode(ConfChange.create({ nodeId: 4n }));
    const change = { ...entry(5, 1, data), type: EntryType.EntryConfChange };
    const { committedEntries } = append(member, [entry(4, 1), change, entry(6, 1)], 6);
    assert.deepEqual(names(committedEntries), ['3/1', '4/1']);
    assert.deepEqual([member.raft.hasReady(), member.raft.isNearAheadLimit], [false, true]);
    member.sync();
    assert.deepEqual(names(member.take().committedEntries), ['5/1', '6/1']);
  });

  it('at aheadBytesMax, apply waits for the WAL; isNearAheadLimit is true from half of it', () => {
    const member = followerOf(100);
    const seen = [4, 5, 6].map((index) => [
      append(member, [entry(index, 1)], index).committedEntries.at(-1)?.index,
      member.raft.isNearAheadLimit,
    ]);
    assert.deepEqual(seen, [
      [4, false],
      [5, true],
      [undefined, true],
    ]);
    member.sync();
    assert.deepEqual(names(member.take().committedEntries), ['6/1']);
  });

  it('an entry that is applied before a Ready has taken it is not compacted', () => {
    const member = followerOf();
    member.receive({ type: MsgApp, index: 3, logTerm: 1, entries: [entry(4, 1)], commit: 4 });
    assert.deepEqual(names(member.raft.volatileReady()?.committedEntries ?? []), ['3/1', '4/1']);
    member.raft.applied(4);
    member.raft.compact(4);
    assert.deepEqual(names(member.take().entries), ['4/1']);
  });

  it('responses that wait for a write which cannot start do not pile up', () => {
    const member = followerOf();
    for (let index = 4; index < 20; index++) {
      member.receive({ type: MsgApp, index: index - 1, logTerm: 1, entries: [entry(index, 1)] });
      member.receive({ type: MsgPreVote, from: 3n, term: 2 });
      member.raft.volatileReady();
    }
    assert.equal(member.take().messagesAfterPersist.length, 2);
  });
});

describe('receipts', () => {
  it('RAFT-I15: a receipt acknowledges only what is both persisted and committed', () => {
    const member = lateFollowerOf();
    const receipts = [
      ...append(member, [entry(5, 2)], 2).messages,
      ...append(member, [entry(6, 2)], 6).messages,
    ];
    assert.deepEqual(
      receipts.map(({ type, reject, index, rejectHint }) => [type, reject, index, rejectHint]),
      [
        [MsgAppResp, false, 2, 5],
        [MsgAppResp, false, 3, 6],
      ],
    );
  });

  it('RAFT-I15: none is sent at aheadBytesMax', () => {
    assert.deepEqual(append(lateFollowerOf(60), [entry(5, 2)], 5).messages, []);
  });

  it('a rejection does not wait for a late WAL', () => {
    const { messages } = append(lateFollowerOf(), [entry(9, 2)], 2);
    assert.deepEqual(
      messages.map(({ reject, index }) => [reject, index]),
      [[true, 8]],
    );
  });

  it('an append that starts before the commit index, as from etcd after a receipt -> the rest is appended', () => {
    const member = lateFollowerOf();
    append(member, [entry(5, 2)], 5);
    const { entries, committedEntries } = append(member, entriesOf([2, 2, 2, 2], 4), 7);
    assert.deepEqual(names(entries), ['6/2', '7/2']);
    assert.deepEqual(names(committedEntries), ['6/2', '7/2']);
  });

  it('RAFT-I15: a leader sends more after a receipt, also while probing, but commits nothing by it', () => {
    for (const isProbing of [false, true]) {
      const leader = new Network(3, { inflightMessagesMax: 2, inflightBytesMax: 1000 }).elect(1n);
      for (const text of ['a', 'b', 'c']) leader.raft.propose([payload(text)]);
      leader.sent();
      if (isProbing) leader.raft.reportUnreachable(3n);
      leader.receive({ type: MsgAppResp, from: 3n, index: 1, rejectHint: 3 });
      assert.deepEqual(names(leader.sent().flatMap(({ entries }) => entries)), ['4/1']);
      assert.deepEqual([leader.raft.progressOf(3n)?.match, leader.raft.commitIndex], [1, 1]);
    }
  });

  it('after a lost connection, the leader probes from the last receipt, and then from a rejection', () => {
    const leader = new Network(3).elect(1n);
    for (const text of ['a', 'b', 'c']) leader.raft.propose([payload(text)]);
    leader.receive({ type: MsgAppResp, from: 3n, index: 1, rejectHint: 3 });
    leader.raft.reportUnreachable(3n);
    assert.equal(leader.raft.progressOf(3n)?.next, 4);
    leader.receive({ type: MsgAppResp, from: 3n, index: 3, reject: true, rejectHint: 1 });
    assert.equal(leader.raft.progressOf(3n)?.next, 2);
  });

  it('with receipts alone, the window fills by size, and is then freed in small steps', () => {
    const window = new InflightWindow({ messagesMax: 512, bytesMax: 1_000_000 });
    let index = 0;
    while (!window.isFull) {
      window.add(++index, 100);
      window.mergeTo(index);
    }
    window.checkInvariants();
    assert.equal(index, 10_000);
    window.freeTo(200);
    assert.equal(window.isFull, false);
  });
});
