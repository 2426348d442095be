import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { HashPlan, SCAN } from '../../../../../src/member/runtime/etcd-comparison/hash-plan.ts';

const OPTIONS = { compactionBatchLimit: 1000, compactionSleepIntervalMs: 10 };
const SMALL = { rowBytes: 10e6, rowCount: 10_000 };
const LARGE = { rowBytes: 1e9, rowCount: 400_000 };
const MINUTE = 60_000;
/** Longer than the estimate for a compaction of `LARGE`, and less than twice that. */
const WAIT = 3 * MINUTE;

function planned(size: typeof SMALL, { version = '3.5.30', compactRevision = -1 } = {}) {
  const hashes = [{ revision: compactRevision, compactRevision: -1, hash: 1, isComparable: true }];
  const store = {
    ...size,
    currentRevision: 10,
    compactRevision,
    compactionHashes: compactRevision > 0 ? hashes : [],
  };
  const plan = new HashPlan(OPTIONS, version, store, 0);
  const compact = (revision: number, nowMs: number): void => {
    const { compactRevision: previous } = store;
    store.compactRevision = revision;
    plan.noteCompaction(store, nowMs);
    store.compactionHashes.push({
      revision,
      compactRevision: previous,
      hash: 1,
      isComparable: true,
    });
  };
  return { store, plan, compact };
}

describe('HashPlan', () => {
  it('COMPARE-I1: only a follower with few bytes and few rows is scanned', () => {
    const choice = (size: typeof SMALL, isFollower: boolean) => {
      const { plan, store } = planned(size);
      return plan.choose(store, isFollower, 0);
    };
    assert.equal(choice(SMALL, true), SCAN);
    assert.equal(choice(SMALL, false), undefined);
    assert.equal(choice({ ...SMALL, rowBytes: 30e6 }, true), undefined);
    assert.equal(choice({ ...SMALL, rowCount: 300_000 }, true), undefined);
  });

  it('COMPARE-I1: a database that has shrunk here is not scanned while etcd may still compact it', () => {
    const { plan, store, compact } = planned(LARGE);
    compact(5, 0);
    Object.assign(store, SMALL);
    assert.equal(plan.choose(store, true, WAIT / 2), undefined);
    assert.equal(plan.choose(store, true, WAIT), SCAN);
  });

  it('the last compaction is requested once it has had time to end, unless another peer has lacked it', () => {
    const { plan, store, compact } = planned(LARGE);
    compact(5, 0);
    assert.equal(plan.choose(store, true, WAIT / 2), undefined);
    assert.equal(plan.choose(store, true, WAIT), 5);
    assert.equal(plan.choose(store, false, WAIT), 5);
    plan.doubt(5);
    assert.equal(plan.choose(store, false, WAIT), undefined);
    compact(9, 2 * WAIT);
    assert.equal(plan.choose(store, false, 2 * WAIT), 5);
  });

  it('a compaction that overlaps the previous one, or precedes the connection, is not requested while it is the last', () => {
    const overlapping = planned(LARGE);
    overlapping.compact(5, 0);
    overlapping.compact(9, 1000);
    assert.equal(overlapping.plan.choose(overlapping.store, true, 10 * WAIT), 5);
    const { plan, store } = planned(LARGE, { compactRevision: 5 });
    assert.equal(plan.choose(store, true, 10 * WAIT), undefined);
  });

  it('stored hashes are requested from 3.5.10 on', () => {
    const requests = ['3.4.37', '3.5.4', '3.5.9', '3.5.10', '3.6.0', '3.7.1'].map((version) => {
      const { plan, store, compact } = planned(LARGE, { version });
      compact(5, 0);
      return plan.choose(store, true, WAIT);
    });
    assert.deepEqual(requests, [undefined, undefined, undefined, 5, 5, 5]);
  });

  it('a hash is requested again only if the peer had stored it', () => {
    for (const isStored of [true, false]) {
      const { plan, store, compact } = planned(LARGE);
      compact(5, 0);
      plan.noteResponse(5, { isStored, tookMs: 1, requesters: 1 }, WAIT);
      assert.equal(plan.choose(store, true, 2 * WAIT), isStored ? 5 : undefined);
    }
  });

  it('a request for a future revision that fails at two peer URLs does not hide later compactions', () => {
    const { plan, store, compact } = planned(LARGE);
    plan.noteRejected(1e9, store, 0);
    assert.equal(plan.choose(store, true, WAIT), 1e9);
    const failed = { isStored: false, tookMs: 1, requesters: 1 };
    plan.noteResponse(1e9, failed, WAIT);
    plan.noteResponse(1e9, failed, WAIT);
    compact(5, WAIT);
    assert.equal(plan.choose(store, true, 2 * WAIT), 5);
  });

  it("scans take at most 1% of a peer's time, and the second slow one in a row leads to a long pause", () => {
    for (const [tookMs, requesters, pauseMs] of [
      [90, 1, 9000],
      [90, 3, 27_000],
      [1000, 1, 1e6],
      [7000, 1, 360 * MINUTE],
    ] as const) {
      const { plan, store } = planned(SMALL);
      plan.noteResponse(SCAN, { isStored: false, tookMs, requesters }, 0);
      assert.equal(plan.pausedUntilMs, 100 * tookMs * requesters);
      plan.noteResponse(SCAN, { isStored: false, tookMs, requesters }, 0);
      assert.equal(plan.choose(store, true, pauseMs - 1), undefined);
      assert.equal(plan.choose(store, true, pauseMs), SCAN);
    }
  });

  it('a slow stored hash pauses nothing, and a pause spares hashes that need no scan', () => {
    const { plan, store, compact } = planned(SMALL);
    plan.noteResponse(3, { isStored: true, tookMs: 3000, requesters: 1 }, 0);
    assert.equal(plan.choose(store, true, 0), SCAN);
    plan.noteResponse(SCAN, { isStored: false, tookMs: 3000, requesters: 1 }, 0);
    compact(5, 0);
    compact(7, MINUTE);
    assert.equal(plan.choose(store, true, 2 * MINUTE), 5);
  });
});
