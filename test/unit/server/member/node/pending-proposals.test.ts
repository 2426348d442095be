import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { ProposeOutcome } from '../../../../../src/raft/index.ts';
import { LocalProposals } from '../../../../../src/server/member/node/local-proposals.ts';
import {
  FORWARD_BYTES_MAX,
  PendingProposals,
} from '../../../../../src/server/member/node/pending-proposals.ts';

/** A fake raft that records the payload sizes of each proposed batch. */
function raftAs(role: string, kind: ProposeOutcome['kind']) {
  const batches: number[][] = [];
  const propose = (payloads: readonly Uint8Array[]): ProposeOutcome => {
    batches.push(payloads.map(({ length }) => length));
    return { kind } as ProposeOutcome;
  };
  return { role, propose, batches };
}

function entries(...sizes: number[]): PendingProposals {
  const waiting = new PendingProposals();
  for (const size of sizes) waiting.add(new Uint8Array(size), { id: 1n, startMs: 0 });
  return waiting;
}

describe('pending proposals', () => {
  it('on a leader -> all are proposed in one batch', () => {
    const raft = raftAs('leader', 'appended');
    const waiting = entries(FORWARD_BYTES_MAX, 5, FORWARD_BYTES_MAX);
    waiting.offerTo(raft, new LocalProposals(), false);
    assert.deepEqual(raft.batches, [[FORWARD_BYTES_MAX, 5, FORWARD_BYTES_MAX]]);
    assert.equal(waiting.bytes, 0);
  });

  it('on a follower -> batches of at most FORWARD_BYTES_MAX; a larger proposal is sent alone', () => {
    const raft = raftAs('follower', 'forwarded');
    const waiting = entries(FORWARD_BYTES_MAX - 5, 5, 1, 2, FORWARD_BYTES_MAX + 1, 3);
    waiting.offerTo(raft, new LocalProposals(), false);
    assert.deepEqual(raft.batches, [
      [FORWARD_BYTES_MAX - 5, 5],
      [1, 2],
      [FORWARD_BYTES_MAX + 1],
      [3],
    ]);
    assert.equal(waiting.bytes, 0);
  });

  it('raft drops the proposals -> they stay queued', () => {
    const raft = raftAs('follower', 'dropped');
    const waiting = entries(1, 2);
    waiting.offerTo(raft, new LocalProposals(), false);
    assert.deepEqual([raft.batches, waiting.bytes], [[[1, 2]], 3]);
  });
});

it('API-I22: a sweep drops overdue and cancelled proposals, but not the cleanup of a lock call', () => {
  const pending = new PendingProposals();
  const requests = [
    { id: 1n, startMs: 5 },
    { id: 2n, startMs: 6 },
    { id: 3n, startMs: 6, call: { cancelled: true } },
    { id: 4n, startMs: 6, call: { cancelled: false, isAbandoned: true } },
  ];
  for (const request of requests) pending.add(new Uint8Array(10), request);
  assert.deepEqual([pending.dropOverdue(5), pending.bytes], [[1n, 3n], 20]);
});
