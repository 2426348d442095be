import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { u64BeBytes } from '../../../src/base/bytes.ts';
import { ReadOnlyQueue } from '../../../src/raft/read-only-queue.ts';

const votersOf = (voters: bigint[], outgoing: bigint[] = []) => ({
  voters: new Set(voters),
  votersOutgoing: new Set(outgoing),
});
const THREE = votersOf([1n, 2n, 3n]);

/** Adds a read, and returns the context of the heartbeat that follows it. */
function add(reads: ReadOnlyQueue, index: number, from = 1n): Uint8Array {
  reads.add({ context: Uint8Array.of(7), from, confirmedBy: 0n }, index);
  assert.ok(reads.heartbeatContext !== undefined);
  return reads.heartbeatContext;
}

function confirmed(reads: ReadOnlyQueue, voters = THREE): number[] {
  const indexes = reads.takeConfirmed(voters).map(({ index }) => index);
  reads.checkInvariants();
  return indexes;
}

describe('read-only queue', () => {
  it('a quorum acknowledges a heartbeat -> the reads before it are confirmed, once', () => {
    const reads = new ReadOnlyQueue(1n);
    add(reads, 10);
    const heartbeat = add(reads, 11);
    add(reads, 12);
    assert.deepEqual(confirmed(reads), []);
    reads.acknowledge(3n, heartbeat);
    assert.deepEqual(confirmed(reads), [10, 11]);
    assert.deepEqual(confirmed(reads), []);
    assert.equal(reads.size, 1);
  });

  it('no pending read -> heartbeats have no context', () => {
    const reads = new ReadOnlyQueue(1n);
    assert.equal(reads.heartbeatContext, undefined);
    reads.acknowledge(2n, add(reads, 10));
    assert.deepEqual(confirmed(reads), [10]);
    assert.equal(reads.heartbeatContext, undefined);
  });

  it('RAFT-I13: a request context is repeated -> an earlier heartbeat does not confirm it', () => {
    const reads = new ReadOnlyQueue(1n);
    const earlier = add(reads, 10, 2n);
    reads.acknowledge(3n, earlier);
    assert.deepEqual(confirmed(reads), [10]);
    const later = add(reads, 11, 2n);
    reads.acknowledge(2n, earlier);
    assert.deepEqual(confirmed(reads), []);
    reads.acknowledge(2n, later);
    assert.deepEqual(confirmed(reads), [11]);
  });

  it('two members use the same request context -> both reads are confirmed', () => {
    const reads = new ReadOnlyQueue(1n);
    add(reads, 10, 2n);
    reads.acknowledge(2n, add(reads, 10, 3n));
    const requesters = reads.takeConfirmed(THREE).map(({ from }) => from);
    assert.deepEqual(requesters, [2n, 3n]);
  });

  it('responses to different heartbeats, in any order -> the newest of each voter counts', () => {
    const reads = new ReadOnlyQueue(1n);
    const five = votersOf([1n, 2n, 3n, 4n, 5n]);
    const [first, second, third] = [add(reads, 10), add(reads, 11), add(reads, 12)];
    for (const heartbeat of [third, third, first]) reads.acknowledge(2n, heartbeat);
    assert.deepEqual(confirmed(reads, five), []);
    reads.acknowledge(3n, second);
    assert.deepEqual(confirmed(reads, five), [10, 11]);
  });

  it('a learner, or a leader that is not a voter -> does not count', () => {
    const reads = new ReadOnlyQueue(1n);
    const heartbeat = add(reads, 10);
    reads.acknowledge(9n, heartbeat);
    assert.deepEqual(confirmed(reads), []);
    assert.deepEqual(confirmed(reads, votersOf([2n])), []);
  });

  it('a joint configuration -> both majorities must acknowledge', () => {
    const reads = new ReadOnlyQueue(1n);
    const joint = votersOf([1n, 2n, 3n], [1n, 4n, 5n]);
    const heartbeat = add(reads, 10);
    reads.acknowledge(2n, heartbeat);
    assert.deepEqual(confirmed(reads, joint), []);
    reads.acknowledge(5n, heartbeat);
    assert.deepEqual(confirmed(reads, joint), [10]);
  });

  it("RAFT-I16: a joint configuration -> a follower's request counts only in its own voter sets", () => {
    const reads = new ReadOnlyQueue(1n);
    for (const from of [2n, 3n, 4n])
      reads.add({ context: Uint8Array.of(7), from, confirmedBy: from }, Number(from));
    assert.deepEqual(confirmed(reads, votersOf([1n, 2n, 3n], [1n, 3n, 4n])), [3]);
  });

  it('voters that have acknowledged nothing join -> the next read waits for the new quorum', () => {
    const reads = new ReadOnlyQueue(1n);
    add(reads, 10);
    assert.deepEqual(confirmed(reads, votersOf([1n])), [10]);
    const heartbeat = add(reads, 11);
    assert.deepEqual(confirmed(reads), []);
    reads.acknowledge(2n, heartbeat);
    assert.deepEqual(confirmed(reads), [11]);
  });

  it('a context that the leader has not sent -> confirms neither this read nor a later one', () => {
    const reads = new ReadOnlyQueue(1n);
    const longer = Uint8Array.of(...add(reads, 10), 0);
    const future = [u64BeBytes(2n), u64BeBytes(2n ** 64n - 1n)];
    for (const context of [Uint8Array.of(), Uint8Array.of(7), longer, ...future]) {
      reads.acknowledge(2n, context);
    }
    add(reads, 11);
    assert.deepEqual(confirmed(reads), []);
  });

  it('add: a decreasing commit index -> assertion', () => {
    const reads = new ReadOnlyQueue(1n);
    add(reads, 12);
    assert.throws(() => add(reads, 11), { name: 'InvariantError' });
  });
});
