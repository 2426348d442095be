/** Which values get into the cache, and that a prefetch keeps apply from blocking. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { briefBytes } from '../../../src/base/byte-arena.ts';
import { predictReads } from '../../../src/member/apply/predict-reads.ts';
import type { Store } from '../../../src/mvcc/index.ts';
import { PREFETCH_KEYS_MAX } from '../../../src/mvcc/txn/previous-values.ts';
import { SHORT_BYTES_MAX } from '../../../src/mvcc/value-cache.ts';
import {
  CompareTarget,
  Entry,
  InternalRaftRequest,
  RequestHeader,
  RequestOp,
  type TxnResponse,
} from '../../../src/pb/index.ts';
import {
  b,
  compareOf,
  deleteOf,
  putOf,
  putOp,
  rangeOf,
  rangeOp,
  rowsOf,
  txnOf,
  txnOp,
} from '../../support/core/mvcc/requests.ts';
import { StoreHarness } from '../../support/core/mvcc/store-harness.ts';

const CACHE_BYTES = 128 * 1024;
const LONG = 'v'.repeat(SHORT_BYTES_MAX);
const key = (number: number): string => `k${10_000 + number}`;

/** A restarted store with more values than its cache holds. Key N has revision N + 2. */
async function restarted(t: TestContext, keys = 200, value = LONG) {
  const harness = await StoreHarness.open({ valueBytesMax: CACHE_BYTES });
  for (let number = 0; number < keys; number++) harness.put(key(number), value);
  await harness.now.buffer.flush();
  await harness.restart();
  t.after(() => harness.close());
  const { index, values, backend } = harness.now;
  const isCached = (number: number) => values.has(index.find(b(key(number))));
  const { mock: blocking } = t.mock.method(backend, 'getSync');
  return { harness, store: harness.store, values, isCached, blocking };
}

describe('MVCC-I11 the cache holds the hot set', () => {
  it('a restart, a list and large writes -> fill a quarter of the lowest limit, and evict nothing', async (t) => {
    const { harness, store, values, isCached } = await restarted(t);
    assert.ok(values.values > 0 && values.bytesUsed <= CACHE_BYTES / 4 + 1024);
    await store.range(rangeOf(key(150)));
    const cached = () => Array.from({ length: 200 }, (_, number) => number).filter(isCached);
    const before = cached();
    assert.ok(before.includes(150));
    assert.equal(rowsOf(await store.range(rangeOf('k', 'l'))).length, 200);
    for (let number = 200; number < 400; number++) harness.put(key(number), LONG);
    assert.deepEqual([before.filter(isCached), values.values], [before, before.length]);
  });

  it('the limit is raised -> a list and large writes cache all values', async (t) => {
    const { harness, store, values } = await restarted(t);
    values.resize(10 * CACHE_BYTES);
    await store.range(rangeOf('k', 'l'));
    for (let number = 200; number < 400; number++) harness.put(key(number), LONG);
    assert.equal(values.values, 400);
  });

  it('short values -> a restart and a list cache them without evicting', async (t) => {
    const { store, values, isCached } = await restarted(t, 1000, 'v'.repeat(200));
    assert.ok(values.bytesUsed > 0.9 * CACHE_BYTES);
    const cached = () => Array.from({ length: 1000 }, (_, number) => isCached(number));
    const before = cached();
    await store.range(rangeOf('k', 'l'));
    assert.deepEqual(cached(), before);
  });

  it('a short write, or a long one to a cached key -> cached', async (t) => {
    const { harness, store, isCached } = await restarted(t);
    await store.range(rangeOf(key(150)));
    harness.put(key(150), `${LONG}!`);
    harness.put(key(151), 'short');
    harness.put(key(152), `${LONG}!`);
    assert.deepEqual([150, 151, 152].map(isCached), [true, true, false]);
  });

  it('a keys-only list meets a miss -> the values in memory after it are not copied', async (t) => {
    const { harness, store } = await restarted(t);
    for (let number = 200; number < 220; number++) harness.put(key(number), LONG);
    const revision = store.currentRevision;
    harness.put(key(199), 'newer');
    const { mock } = t.mock.method(briefBytes, 'copy');
    const listing = store.range(rangeOf(key(199), 'l', { keysOnly: true, revision }));
    const bytes = mock.calls.reduce((sum, call) => sum + call.arguments[0].length, 0);
    assert.deepEqual([store.isFetching, rowsOf(await listing).length], [true, 21]);
    assert.ok(bytes < LONG.length, `${bytes} bytes`);
  });

  it('a key is written or deleted while its value is being read -> the old one is not cached', async (t) => {
    const { harness, store, isCached } = await restarted(t);
    const reads = [150, 151].map(async (number) => store.range(rangeOf(key(number))));
    harness.put(key(150), `new ${LONG}`);
    harness.delete(key(151));
    await Promise.all(reads);
    assert.deepEqual([150, 151].map(isCached), [false, false]);
    assert.match(rowsOf(await store.range(rangeOf(key(150)))).join(), /new v/);
  });
});

describe('MVCC-I12 prefetch', () => {
  const prefetch = (store: Store, ...requests: Partial<InternalRaftRequest>[]) => {
    const entries = requests.map((fields) => {
      const request = InternalRaftRequest.create({
        header: RequestHeader.create({ ID: 1n }),
        ...fields,
      });
      return Entry.create({ data: InternalRaftRequest.encode(request) });
    });
    const lessor = { exists: () => true, unsortedKeys: () => [b(key(130))] };
    return store.prefetch(predictReads(entries, lessor as never, () => true));
  };

  it('prev_kv of watchers and requests, compares and gets -> apply does not block', async (t) => {
    const { harness, store, blocking } = await restarted(t);
    harness.now.sink.interests.set(key(101), 'none');
    const txn = txnOf(
      [
        putOp(key(100), 'watched'),
        putOp(key(101), 'asked', { prevKv: true }),
        txnOp([rangeOp(key(110))]),
      ],
      [],
      [compareOf(key(102), { target: CompareTarget.VALUE, value: b(LONG) })],
    );
    const deleteRange = deleteOf(key(120));
    await prefetch(store, { txn }, { deleteRange }, { leaseRevoke: { ID: 1n } });
    harness.apply({ txn });
    harness.apply({ deleteRange });
    harness.apply({ deleteKeys: [b(key(130))] });
    assert.deepEqual([blocking.callCount(), store.currentRevision], [0, 204]);
    harness.put(key(140), 'not announced');
    assert.equal(blocking.callCount(), 1);
  });

  it('ranges, also at a past revision -> apply does not block, and reads the right rows', async (t) => {
    const { harness, store, blocking } = await restarted(t);
    const revision = store.currentRevision;
    harness.now.sink.interests.set(key(120), 'none');
    harness.put(key(120), 'new');
    const past = rangeOf(key(120), '', { revision });
    const reads = [{ requestRange: past }, rangeOp(key(110), key(113))].map((op) =>
      RequestOp.create(op),
    );
    const txn = txnOf([putOp('other', 'v'), ...reads]);
    await prefetch(store, { txn });
    const { responses } = harness.apply({ txn }) as TxnResponse;
    assert.equal(blocking.callCount(), 0);
    const expected = [await store.range(past), await store.range(rangeOf(key(110), key(113)))];
    assert.deepEqual(
      responses.slice(1).map(({ responseRange }) => rowsOf(responseRange as never)),
      expected.map((response) => rowsOf(response)),
    );
  });

  it('nothing is announced, and the values exceed the cache -> no write or read txn blocks', async (t) => {
    const { harness, store, blocking } = await restarted(t, 1500);
    const isLong = (from: number, rangeEnd = '') =>
      compareOf(key(from), { target: CompareTarget.VALUE, value: b(LONG), rangeEnd: b(rangeEnd) });
    const hasSucceeded = (outcome: unknown) => (outcome as TxnResponse).succeeded;
    assert.ok(hasSucceeded(await store.readTxn(txnOf([], [], [isLong(100)]))));
    const ops = [putOp(key(102), 'v', { prevKv: true }), rangeOp('k', 'l')];
    const txn = txnOf(ops, [], [isLong(101), isLong(200, 'l')]);
    assert.ok(hasSucceeded(await harness.applyFetching({ txn })));
    await harness.applyFetching({ put: putOf(key(103)) });
    await harness.applyFetching({ deleteRange: deleteOf(key(104)) });
    await harness.applyFetching({ deleteKeys: [b(key(105)), b(key(106))] });
    const { mock: fetches } = t.mock.method(harness.now.backend, 'getMany');
    await harness.applyFetching({ deleteRange: deleteOf('k', 'l') });
    assert.deepEqual([blocking.callCount(), store.keyCount], [0, 0]);
    assert.ok(fetches.callCount() <= 8, `3 MB took ${fetches.callCount()} reads`);
  });

  it('a suspended write waits for a value -> its prefetch does not read that again', async (t) => {
    const { store, blocking } = await restarted(t);
    const txn = txnOf([putOp(key(100), 'v', { prevKv: true })]);
    const steps = store.txn(txn);
    assert.equal(steps.next().done, false);
    const [fetching, prefetching] = [store.fetchWanted(), prefetch(store, { txn })];
    await fetching;
    assert.deepEqual([prefetching, steps.next().done, blocking.callCount()], [undefined, true, 0]);
  });

  it('the previous value is not needed -> nothing is read', async (t) => {
    const { harness, store } = await restarted(t);
    harness.now.sink.interests.set(key(100), 'event');
    assert.equal(prefetch(store, { put: putOf(key(100)) }), undefined);
  });

  it('endless keys -> at most PREFETCH_KEYS_MAX are examined, and a part of the cache filled', async (t) => {
    const { store, values } = await restarted(t, PREFETCH_KEYS_MAX + 500, 'v'.repeat(40));
    const { mock } = t.mock.method(values, 'set');
    let examined = 0;
    function* keys() {
      for (;;) yield [{ key: b(key(examined++)) }, true] as const;
    }
    await store.prefetch(keys());
    assert.equal(examined, PREFETCH_KEYS_MAX);
    const bytes = mock.calls.reduce((sum, call) => sum + call.arguments[1].length, 0);
    assert.ok(bytes >= CACHE_BYTES / 4 && bytes < CACHE_BYTES / 3, `${bytes} bytes`);
  });
});
