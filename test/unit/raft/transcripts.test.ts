/** Whole scenarios, compared message by message with the transcripts in `test/golden/raft`. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  ConfChangeType,
  ConfChangeV2,
  Entry,
  EntryType,
  MessageType,
} from '../../../src/pb/index.ts';
import { RAFT_DEFAULTS } from '../../../src/raft/index.ts';
import { payload } from '../../support/core/raft/entries.ts';
import type { Member } from '../../support/core/raft/member.ts';
import { Transcript } from '../../support/core/raft/transcript.ts';

function timeOut({ raft }: Member): void {
  for (let tick = 0; tick < RAFT_DEFAULTS.electionTicks; tick++) raft.tick();
}

describe('raft transcripts', () => {
  it('election', () => {
    const transcript = new Transcript(3);
    const { network } = transcript;
    transcript.step('1 times out. It raises its term only after a quorum of pre-votes.', () =>
      timeOut(network.member(1n)),
    );
    transcript.step('3 is cut off. 1 and 2 are a quorum, and commit "a".', () => {
      network.isolated.add(3n);
      network.member(1n).raft.propose([payload('a')]);
    });
    transcript.step('1 is cut off instead, so it cannot commit "b".', () => {
      network.isolated.delete(3n);
      network.isolated.add(1n);
      network.member(1n).raft.propose([payload('b')]);
    });
    transcript.step('3 times out. 2 ignores it, having had recent contact with a leader.', () =>
      timeOut(network.member(3n)),
    );
    transcript.step(
      '2 forgets its leader. It rejects the next attempt of 3, which lacks "a".',
      () => {
        network.member(2n).raft.forgetLeader();
        timeOut(network.member(3n));
      },
    );
    transcript.step('2 times out, wins, and sends 3 what it lacks.', () =>
      timeOut(network.member(2n)),
    );
    transcript.step('1 is back. It steps down, and the no-op of term 2 overwrites "b".', () => {
      network.isolated.clear();
      network.member(2n).raft.tick();
    });
    transcript.assertMatches('election');
  });

  it('leadership transfer', () => {
    const transcript = new Transcript(3);
    const { network } = transcript;
    const { raft } = network.elect(1n);
    transcript.step('3 is cut off, and misses "a".', () => {
      network.isolated.add(3n);
      raft.propose([payload('a')]);
    });
    transcript.step('1 starts a transfer to 3. It drops proposals, so that 3 can catch up.', () => {
      assert.equal(raft.transferLeadership(3n), 'started');
      assert.equal(raft.propose([payload('b')]).kind, 'dropped');
    });
    transcript.step(
      '3 is back. Once it has the whole log, it campaigns without a pre-vote.',
      () => {
        network.isolated.clear();
        raft.tick();
      },
    );
    transcript.assertMatches('transfer');
  });

  it('snapshot', () => {
    const transcript = new Transcript(3);
    const { network } = transcript;
    const leader = network.elect(1n);
    transcript.step('3 is cut off, and misses "a" and "b".', () => {
      network.isolated.add(3n);
      leader.raft.propose([payload('a'), payload('b')]);
    });
    transcript.step('1 compacts its log.', () => {
      leader.checkpoint();
      leader.compact();
    });
    transcript.step('3 is back. It needs compacted entries, so it gets a snapshot.', () => {
      network.isolated.clear();
      leader.raft.tick();
    });
    transcript.step('Replication continues after the snapshot.', () => {
      leader.raft.reportSnapshot(3n, true);
      leader.raft.propose([payload('c')]);
    });
    transcript.assertMatches('snapshot');
  });

  it('joint configuration change', () => {
    const transcript = new Transcript(4, { voters: [1n, 2n, 3n], learners: [4n] });
    const { network } = transcript;
    const leader = network.elect(1n);
    const changes = [
      { type: ConfChangeType.ConfChangeAddNode, nodeId: 4n },
      { type: ConfChangeType.ConfChangeRemoveNode, nodeId: 3n },
    ];
    const data = ConfChangeV2.encode(ConfChangeV2.create({ changes }));
    const entries = [Entry.create({ type: EntryType.EntryConfChangeV2, data })];
    transcript.step(
      '4 is to replace 3. Without 2 and 4, the joint configuration cannot end.',
      () => {
        network.isolated.add(2n).add(4n);
        leader.receive({ type: MessageType.MsgProp, from: 3n, term: 0, entries });
      },
    );
    transcript.step('4 is back, so a majority of the new voters gets the last entry too.', () => {
      network.isolated.delete(4n);
      leader.raft.tick();
    });
    transcript.assertMatches('joint-change');
  });

  it("a follower's read", () => {
    const transcript = new Transcript(3);
    const { network } = transcript;
    network.elect(1n);
    transcript.step('2 reads. Its request confirms the leader, and the two are a quorum.', () =>
      transcript.read(2n, payload('x')),
    );
    transcript.step("The leader's own read needs a round of heartbeats.", () =>
      transcript.read(1n, payload('y')),
    );
    transcript.step('1 and 2 are both cut off, so neither may serve a read.', () => {
      network.isolated.add(1n).add(2n);
      transcript.read(1n, payload('v'));
      transcript.read(2n, payload('w'));
    });
    transcript.assertMatches('follower-read');
  });

  it("a follower's read among five voters", () => {
    const transcript = new Transcript(5);
    transcript.network.elect(1n);
    transcript.step('2 reads. With the leader it is no quorum, so heartbeats are needed.', () =>
      transcript.read(2n, payload('x')),
    );
    transcript.assertMatches('follower-read-of-five');
  });
});
