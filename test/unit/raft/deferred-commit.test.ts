/** When a leader tells the others what is committed, if it may keep that back for a while. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Entry, type Message, MessageType } from '../../../src/pb/index.ts';
import { payload } from '../../support/raft/entries.ts';
import type { Member } from '../../support/raft/member.ts';
import { Network } from '../../support/raft/network.ts';

const { MsgApp, MsgAppResp, MsgProp, MsgReadIndex, MsgReadIndexResp, MsgHeartbeatResp } =
  MessageType;

function leaderOf(defersCommit: boolean): Member {
  const leader = new Network(3, { defersCommit }).elect(1n);
  leader.raft.broadcastCommit();
  leader.sent();
  return leader;
}

/** To whom appends without entries went since the last call, and up to where they commit. */
function told(messages: readonly Message[]): string[] {
  return messages
    .filter(({ type, entries }) => type === MsgApp && entries.length === 0)
    .map(({ to, commit }) => `${to}: ${commit}`);
}

describe('a leader that may keep the commit index back', () => {
  it('an entry is committed -> nobody is told by a message of its own', () => {
    const leader = leaderOf(true);
    leader.raft.propose([payload('a')]);
    leader.sent();
    leader.receive({ type: MsgAppResp, from: 2n, index: 2 });
    assert.equal(leader.raft.commitIndex, 2);
    assert.deepEqual(told(leader.sent()), []);
    assert.equal(leader.raft.hasUnsentCommit, true);
  });

  it('the next append takes it along -> nothing is owed for it', () => {
    const leader = leaderOf(true);
    leader.raft.propose([payload('a')]);
    leader.sent();
    leader.receive({ type: MsgAppResp, from: 2n, index: 2 });
    leader.raft.propose([payload('b')]);
    const appends = leader.sent().filter(({ type }) => type === MsgApp);
    assert.deepEqual(
      appends.map(({ to, commit }) => [to, commit]),
      [
        [2n, 2],
        [3n, 2],
      ],
    );
    assert.equal(leader.raft.hasUnsentCommit, false);
  });

  it('broadcastCommit -> all that lack it are told, once', () => {
    const leader = leaderOf(true);
    leader.raft.propose([payload('a')]);
    leader.sent();
    leader.receive({ type: MsgAppResp, from: 2n, index: 2 });
    leader.raft.broadcastCommit();
    leader.raft.broadcastCommit();
    assert.deepEqual(told(leader.sent()), ['2: 2', '3: 2']);
    assert.equal(leader.raft.hasUnsentCommit, false);
  });

  it('an entry that a member has proposed -> that one is told at once', () => {
    const leader = leaderOf(true);
    const entries = [Entry.create({ data: payload('a') })];
    leader.receive({ type: MsgProp, from: 3n, entries });
    leader.sent();
    leader.receive({ type: MsgAppResp, from: 2n, index: 2 });
    assert.deepEqual(told(leader.sent()), ['3: 2']);
  });

  it('a read of a member -> it hears of the commit index before the answer', () => {
    const leader = leaderOf(true);
    leader.raft.propose([payload('a')]);
    leader.sent();
    leader.receive({ type: MsgAppResp, from: 2n, index: 2 });
    const context = payload('read');
    leader.receive({ type: MsgReadIndex, from: 3n, entries: [Entry.create({ data: context })] });
    const heartbeat = leader.sent().find(({ type }) => type === MessageType.MsgHeartbeat);
    leader.receive({ type: MsgHeartbeatResp, from: 3n, context: heartbeat?.context });
    const messages = leader.sent().filter(({ to }) => to === 3n);
    assert.deepEqual(
      messages.map(({ type }) => type),
      [MsgApp, MsgReadIndexResp],
    );
    assert.equal(messages[0]?.commit, 2);
  });

  it('one that may not -> tells everybody at once, as etcd does', () => {
    const leader = leaderOf(false);
    leader.raft.propose([payload('a')]);
    leader.sent();
    leader.receive({ type: MsgAppResp, from: 2n, index: 2 });
    assert.deepEqual(told(leader.sent()), ['2: 2', '3: 2']);
  });
});
