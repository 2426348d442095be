import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { RaftStatusView } from '../../../../../src/server/member/node/raft-status-view.ts';
import {
  chooseSuccessor,
  type SuccessorCriteria,
} from '../../../../../src/server/member/peers/successor.ts';

const PEER = { isLearner: false, isDown: false, state: 'replicate', match: 5, sinceMs: 5, ms: 5 };
type Peer = Partial<typeof PEER>;

/** The choice of leader 1; `peers` have IDs from 2. */
function choice(peers: Peer[], criteria: SuccessorCriteria = {}): bigint | undefined {
  const of = (id: bigint) => ({ ...PEER, ...peers[Number(id) - 2] });
  const members = [{}, ...peers].map((_, at) => {
    const id = BigInt(at + 1);
    return { id, isLearner: of(id).isLearner, name: '', peerURLs: [], clientURLs: [] };
  });
  const status = { id: 1n, progressOf: of } as unknown as RaftStatusView;
  return chooseSuccessor(
    { raft: { status }, cluster: { members } },
    { activeSince: (id) => (of(id).isDown ? undefined : of(id).sinceMs) },
    { latencyMs: (id) => of(id).ms, ...criteria },
  )?.id;
}

describe('successor', () => {
  it('is never the leader, a learner, a disconnected voter or one that the caller rejects', () => {
    const peers = [{ isLearner: true }, { isDown: true }, { match: 4 }];
    assert.equal(choice(peers), 4n);
    assert.equal(choice(peers, { accepts: (_, match) => match >= 5 }), undefined);
  });

  it('ranks by earlier attempts, replication state, latency, log length and connection age', () => {
    assert.equal(choice([{}, { state: 'snapshot' }], { tried: [3n, 2n] }), 3n);
    assert.equal(choice([{ state: 'snapshot' }, { ms: 9 }]), 3n);
    assert.equal(choice([{ ms: 9 }, { match: 1 }]), 3n);
    assert.equal(choice([{ match: 1 }, { sinceMs: 9 }]), 3n);
    assert.equal(choice([{ sinceMs: 9 }, {}]), 3n);
  });

  it('a quorum is required -> disconnected voters count towards its size, and learners do not', () => {
    const peers = [{}, { isDown: true }, { isLearner: true }];
    assert.equal(choice(peers, { quorum: 'with leader' }), 2n);
    assert.equal(choice(peers, { quorum: 'without leader' }), undefined);
  });
});
