import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { OrMvccError } from '../../../../src/mvcc/errors.ts';
import { MvccError } from '../../../../src/mvcc/errors.ts';
import {
  COMPACTION_HASHES_MAX,
  HASH_REQUESTS_MAX,
  type StoreHash,
} from '../../../../src/mvcc/hash/hashes.ts';
import { SCAN_ROWS } from '../../../../src/mvcc/hash/row-scan.ts';
import { deleteOp, ok, putOp, txnOf } from '../../../support/core/mvcc/requests.ts';
import { StoreHarness, turn } from '../../../support/core/mvcc/store-harness.ts';

/** `hash/compactRevision/revision`, or the code of an error. */
function shown(outcome: OrMvccError<StoreHash>): string {
  if (outcome instanceof MvccError) return outcome.code;
  return `${outcome.hash}/${outcome.compactRevision}/${outcome.revision}`;
}

/** The hashes of all revisions from 0 (the current one) to `last`. */
async function hashes({ store }: StoreHarness, last: number): Promise<string[]> {
  const all: string[] = [];
  for (let at = 0; at <= last; at++) all.push(shown(await store.hashKv(at)));
  return all;
}

async function compact(harness: StoreHarness, revision: number): Promise<void> {
  ok(harness.compact(revision));
  await harness.store.compactionsSettled();
}

/** The history whose hashes were recorded from etcd 3.6.14 and 3.5.30. */
function writeGolden(harness: StoreHarness): void {
  harness.put('a', '1'); // 2
  harness.put('b', '2');
  harness.put('a', '3'); // 4
  harness.delete('b');
  harness.txn(txnOf([putOp('c', '4'), deleteOp('a'), putOp('d', '\0\xff')])); // 6
  harness.put('b', '5');
  harness.delete('c'); // 8
  harness.put('e', '6', { lease: 7n });
}

const GONE = 'MVCC_COMPACTED';
const gone = (count: number): string[] => Array.from({ length: count }, () => GONE);
const EMPTY = 1084519789;

it('HashKV after a compaction at revision 0 -> revision 0 still means the current one', async () => {
  const harness = await StoreHarness.open();
  await compact(harness, 0);
  harness.put('a', '1');
  const [current, , second] = await hashes(harness, 2);
  assert.equal(current, second);
  await harness.close();
});

describe("HashKV: matches etcd's values", () => {
  it('an empty store has the same hash as in etcd', async () => {
    const harness = await StoreHarness.open();
    assert.deepEqual(await hashes(harness, 0), [`${EMPTY}/-1/1`]);
    await harness.close();
  });

  it('before, between and after compactions, at every revision (MVCC-I8)', async () => {
    const harness = await StoreHarness.open();
    writeGolden(harness);
    assert.deepEqual(await hashes(harness, 9), [
      '2440957881/-1/9',
      `${EMPTY}/-1/1`,
      '2587454935/-1/2',
      '1827592406/-1/3',
      '2069675932/-1/4',
      '1125682900/-1/5',
      '3582808163/-1/6',
      '849846968/-1/7',
      '2264392774/-1/8',
      '2440957881/-1/9',
    ]);
    await compact(harness, 5);
    assert.deepEqual(await hashes(harness, 9), [
      '590913657/5/9',
      ...gone(4),
      // The stored compaction hash, with the previous compact revision.
      '1125682900/-1/5',
      '19163916/5/6',
      '1714932910/5/7',
      '1159961437/5/8',
      '590913657/5/9',
    ]);
    await compact(harness, 8);
    assert.deepEqual(await hashes(harness, 9), [
      '692342407/8/9',
      ...gone(4),
      // The stored compaction hash, although its revision is compacted.
      '1125682900/-1/5',
      ...gone(2),
      '1159961437/5/8',
      '692342407/8/9',
    ]);
    harness.delete('\0', '\0'); // 10
    // No row is kept, so all rows below the compact revision are included.
    assert.equal(shown(await harness.store.hashKv(10)), '3097665667/8/10');
    await compact(harness, 10);
    assert.equal(shown(await harness.store.hashKv(0)), `${EMPTY}/10/10`);
    assert.equal(shown(await harness.store.hashKv(10)), '1644909490/8/10');
    harness.put('f', '');
    assert.equal(shown(await harness.store.hashKv(11)), '1252288772/10/11');
    await harness.close();
  });

  it('a future revision -> MVCC_FUTURE_REVISION; a negative revision -> the hash of no rows', async () => {
    const harness = await StoreHarness.open();
    writeGolden(harness);
    assert.equal(shown(await harness.store.hashKv(10)), 'MVCC_FUTURE_REVISION');
    assert.equal(shown(await harness.store.hashKv(-3)), `${EMPTY}/-1/-3`);
    await compact(harness, 5);
    assert.equal(shown(await harness.store.hashKv(-3)), `${EMPTY}/5/-3`);
    await harness.close();
  });

  it('more rows than one slice, flushed and unflushed -> the same hash as without slices', async () => {
    const harness = await StoreHarness.open();
    for (let i = 0; i < 3 * SCAN_ROWS; i++) {
      harness.put(`k${i % 100}`, `${i}`);
      if (i === 2 * SCAN_ROWS) await harness.now.buffer.flush();
    }
    const whole = await harness.store.hashKv(0);
    await harness.restart();
    assert.deepEqual(await harness.store.hashKv(0), whole);
    await harness.close();
  });
});

describe('HashKV: concurrent operations', () => {
  it('writes, and compactions up to the revision, do not change the hash (MVCC-I8)', async () => {
    const harness = await StoreHarness.open({ store: { sliceKeysMax: 2 } });
    writeGolden(harness);
    await compact(harness, 5);
    const expected = shown(await harness.store.scanHashKv(8));
    const { turns } = harness.now;
    turns.hold();
    const hashing = harness.store.hashKv(8);
    await turn();
    assert.equal(turns.waiting, 1);
    harness.put('a', 'later');
    harness.delete('b');
    ok(harness.compact(7));
    // The two alternate: the compaction has its own scan, and removes keys from the index.
    for (let step = 0; step < 20; step++) await turns.step();
    turns.release();
    assert.equal(shown(await hashing), expected);
    await harness.close();
  });

  it('rows that a running compaction has dropped from the index are left out (MVCC-I8)', async () => {
    const harness = await StoreHarness.open({ store: { compactionBatchLimit: 10 } });
    const { store } = harness;
    for (let at = 0; at < 2000; at++) harness.put(`k${at % 1000}`, `${at}`);
    ok(harness.compact(2001));
    while (store.rowCount > 1000) await turn();
    // These revisions take the memory of the dropped ones.
    for (let at = 0; at < 1000; at++) harness.put('later', `${at}`);
    assert.equal(store.tasks.length, 1);
    const during = shown(await store.hashKv(2002));
    await store.compactionsSettled();
    assert.equal(during, shown(await store.hashKv(2002)));
    await harness.close();
  });

  it('a compaction above the revision waits until it is hashed (MVCC-I8)', async () => {
    const harness = await StoreHarness.open();
    writeGolden(harness);
    const expected = shown(await harness.store.scanHashKv(6));
    const { turns, index } = harness.now;
    const held = index.heldRevisions;
    turns.hold();
    const hashing = harness.store.hashKv(6);
    await turn();
    ok(harness.compact(9));
    await turn();
    // The hash is paused, so the compaction keeps waiting, however often it polls.
    for (let step = 0; step < 20; step++) await turns.stepNewest();
    assert.equal(index.heldRevisions, held);
    // A new request is already rejected.
    assert.equal(shown(await harness.store.hashKv(6)), GONE);
    turns.release();
    assert.equal(shown(await hashing), expected);
    await harness.store.compactionsSettled();
    assert.ok(index.heldRevisions < held);
    await harness.close();
  });

  it('the revision is compacted while the request is queued -> MVCC_COMPACTED', async () => {
    const harness = await StoreHarness.open();
    writeGolden(harness);
    const { turns } = harness.now;
    turns.hold();
    const first = harness.store.hashKv(9);
    const second = harness.store.hashKv(4);
    await turn();
    ok(harness.compact(5));
    turns.release();
    assert.equal(shown(await first), '2440957881/-1/9');
    assert.equal(shown(await second), GONE);
    await harness.close();
  });

  it('HASH_REQUESTS_MAX requests in flight -> the next is rejected', async () => {
    const harness = await StoreHarness.open();
    writeGolden(harness);
    harness.now.turns.hold();
    const requests = Array.from({ length: HASH_REQUESTS_MAX }, () => harness.store.hashKv(0));
    await turn();
    assert.equal(shown(await harness.store.hashKv(0)), 'MVCC_TOO_MANY_READS');
    const state = await harness.store.hashState();
    assert.ok(state instanceof MvccError && state.code === 'MVCC_TOO_MANY_READS');
    harness.now.turns.release();
    for (const result of await Promise.all(requests))
      assert.equal(shown(result), '2440957881/-1/9');
    assert.equal(shown(await harness.store.hashKv(0)), '2440957881/-1/9');
    await harness.close();
  });

  it('API-I22: cancelled requests are dropped, and make room at once', async () => {
    const harness = await StoreHarness.open();
    writeGolden(harness);
    const caller = { cancelled: false };
    const gone = Array.from({ length: HASH_REQUESTS_MAX }, () => harness.store.hashKv(0, caller));
    caller.cancelled = true;
    assert.equal(shown(await harness.store.hashKv(0)), '2440957881/-1/9');
    for (const result of await Promise.all(gone)) assert.equal(shown(result), 'MVCC_CANCELLED');
    await harness.close();
  });

  it('close -> MVCC_CLOSED, also for queued requests', async () => {
    const harness = await StoreHarness.open();
    writeGolden(harness);
    harness.now.turns.hold();
    const requests = [harness.store.hashKv(0), harness.store.hashKv(0)];
    const state = harness.store.hashState();
    await turn();
    const closing = harness.store.close();
    harness.now.turns.release();
    for (const result of await Promise.all(requests)) assert.equal(shown(result), 'MVCC_CLOSED');
    const refused = await state;
    assert.ok(refused instanceof MvccError && refused.code === 'MVCC_CLOSED');
    await closing;
    assert.equal(shown(await harness.store.hashKv(0)), 'MVCC_CLOSED');
  });

  it('a disk failure -> rejects, and the next queued request still runs', async () => {
    const harness = await StoreHarness.open();
    writeGolden(harness);
    harness.now.backend.failCommit(1);
    await assert.rejects(harness.store.hashKv(0), { code: 'BACKEND_IO' });
    await assert.rejects(harness.store.hashKv(0), { code: 'BACKEND_IO' });
    harness.store.checkInvariants();
  });
});

describe('HashKV: compaction hashes', () => {
  it('stores COMPACTION_HASHES_MAX hashes, and evicts the oldest', async () => {
    const harness = await StoreHarness.open();
    for (let i = 0; i <= COMPACTION_HASHES_MAX + 2; i++) harness.put('a', `${i}`);
    for (let compactRev = 2; compactRev <= COMPACTION_HASHES_MAX + 2; compactRev++)
      await compact(harness, compactRev);
    harness.store.checkInvariants();
    assert.equal(shown(await harness.store.hashKv(2)), GONE);
    assert.match(shown(await harness.store.hashKv(3)), /^\d+\/2\/3$/);
    assert.match(shown(await harness.store.hashKv(4)), /^\d+\/3\/4$/);
    await harness.close();
  });

  it('comparable exactly if a scan before the compaction computes the same hash', async () => {
    const harness = await StoreHarness.open();
    const found: boolean[] = [];
    const compare = async (): Promise<void> => {
      const revision = harness.store.currentRevision;
      const scanned = ok(await harness.store.hashKv(revision));
      await compact(harness, revision);
      const { hash, isComparable } = ok(await harness.store.hashKv(revision));
      assert.equal(isComparable, hash === scanned.hash);
      found.push(isComparable);
    };
    harness.put('a', '1');
    harness.delete('a');
    await compare();
    harness.put('a', '2');
    await compare();
    harness.txn(txnOf([deleteOp('a'), putOp('b', '3')]));
    await compare();
    harness.delete('b');
    await compare();
    assert.deepEqual(found, [true, true, true, false]);
    await harness.close();
  });

  it('a compaction is scheduled before the previous one has finished -> its hash is not stored', async () => {
    const harness = await StoreHarness.open();
    writeGolden(harness);
    ok(harness.compact(5));
    await compact(harness, 8);
    assert.equal(shown(await harness.store.hashKv(5)), '1125682900/-1/5');
    assert.match(shown(await harness.store.hashKv(8)), /^\d+\/8\/8$/);
    await harness.close();
  });

  it('a compaction is interrupted by a crash -> its hash is not stored', async () => {
    const harness = await StoreHarness.open();
    writeGolden(harness);
    harness.now.turns.hold();
    ok(harness.compact(5));
    await harness.now.buffer.flush();
    await harness.restart();
    await harness.store.compactionsSettled();
    assert.match(shown(await harness.store.hashKv(5)), /^\d+\/5\/5$/);
    await harness.close();
  });
});

describe('row bytes', () => {
  it('grow with writes, fall when a compaction is done, survive a restart', async () => {
    const harness = await StoreHarness.open();
    const bytes: number[] = [harness.store.rowBytes];
    harness.put('a', 'x'.repeat(1000));
    harness.put('b', '');
    bytes.push(harness.store.rowBytes);
    harness.delete('a');
    bytes.push(harness.store.rowBytes);
    await compact(harness, harness.store.currentRevision);
    bytes.push(harness.store.rowBytes);
    harness.put('b', '');
    await compact(harness, harness.store.currentRevision);
    bytes.push(harness.store.rowBytes);
    assert.deepEqual(bytes, [0, 1055, 1076, 47, 26]);
    await harness.now.buffer.flush();
    await harness.restart();
    assert.equal(harness.store.rowBytes, 26);
    await harness.close();
  });

  it('a compaction removes the keyless row of an earlier --bump-revision, as in etcd', async () => {
    const harness = await StoreHarness.open();
    harness.put('a', '');
    for (const main of [3, 4])
      harness.now.buffer.putRevision({ main, sub: 0, tombstone: false, kv: new Uint8Array(0) });
    await harness.now.buffer.flush();
    await harness.restart();
    const before = harness.store.rowBytes;
    await compact(harness, 4);
    assert.equal(harness.store.rowBytes, before - 17);
    await harness.close();
  });

  it('the keyless row of --bump-revision is not removed by compactions', async () => {
    const harness = await StoreHarness.open();
    harness.put('a', '');
    harness.now.buffer.putRevision({ main: 3, sub: 0, tombstone: false, kv: new Uint8Array(0) });
    await harness.now.buffer.flush();
    await harness.restart();
    const before = harness.store.rowBytes;
    await compact(harness, 3);
    assert.equal(harness.store.rowBytes, before);
    assert.match(shown(await harness.store.hashKv(3)), /^\d+\/-1\/3$/);
    await harness.close();
  });
});
