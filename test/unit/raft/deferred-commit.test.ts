/** When a leader sends a new commit index to its followers, with and without `defersCommit`. */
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

/** `to: commit` of each empty append in `messages`. */
function commitUpdates(messages: readonly Message[]): string[] {
  return messages
    .filter(({ type, entries }) => type === MsgApp && entries.length === 0)
    .map(({ to, commit }) => `${to}: ${commit}`);
}

describe('a leader with defersCommit', () => {
  it('an entry is committed -> no commit-only append is sent', () => {
    const leader = leaderOf(true);
    leader.raft.propose([payload('a')]);
    leader.sent();
    leader.receive({ type: MsgAppResp, from: 2n, index: 2 });
    assert.equal(leader.raft.commitIndex, 2);
    assert.deepEqual(commitUpdates(leader.sent()), []);
    assert.equal(leader.raft.hasUnsentCommit, true);
  });

  it('the next append carries the commit index -> no unsent commit remains', () => {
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

  it('broadcastCommit -> sent once to each follower that lacks it', () => {
    const leader = leaderOf(true);
    leader.raft.propose([payload('a')]);
    leader.sent();
    leader.receive({ type: MsgAppResp, from: 2n, index: 2 });
    leader.raft.broadcastCommit();
    leader.raft.broadcastCommit();
    assert.deepEqual(commitUpdates(leader.sent()), ['2: 2', '3: 2']);
    assert.equal(leader.raft.hasUnsentCommit, false);
  });

  it('an entry that a follower forwarded -> that follower gets the commit index at once', () => {
    const leader = leaderOf(true);
    const entries = [Entry.create({ data: payload('a') })];
    leader.receive({ type: MsgProp, from: 3n, entries });
    leader.sent();
    leader.receive({ type: MsgAppResp, from: 2n, index: 2 });
    assert.deepEqual(commitUpdates(leader.sent()), ['3: 2']);
  });

  it('ReadIndex from a follower -> it gets the commit index before the response', () => {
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

  it('defersCommit off -> the commit index is broadcast at once, as in etcd', () => {
    const leader = leaderOf(false);
    leader.raft.propose([payload('a')]);
    leader.sent();
    leader.receive({ type: MsgAppResp, from: 2n, index: 2 });
    assert.deepEqual(commitUpdates(leader.sent()), ['2: 2', '3: 2']);
  });
});
