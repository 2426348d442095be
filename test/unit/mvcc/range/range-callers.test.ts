/** Cancellation, backpressure and fairness between the clients of ranges. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { PAGE_ROWS_MAX } from '../../../../src/mvcc/range/range-reader.ts';
import { SHORT_RESPONSE_BYTES } from '../../../../src/mvcc/range/row-pages.ts';
import { CompareTarget } from '../../../../src/pb/index.ts';
import {
  b,
  codeOf,
  compareOf,
  ok,
  rangeOf,
  rangeOp,
  txnOf,
} from '../../../support/core/mvcc/requests.ts';
import {
  type HarnessOptions,
  StoreHarness,
  turn,
} from '../../../support/core/mvcc/store-harness.ts';

const KEYS = PAGE_ROWS_MAX + 100;
const ALL = rangeOf('k', 'l');

async function loaded(options: HarnessOptions): Promise<StoreHarness> {
  const harness = await StoreHarness.open({ valueBytesMax: 1 << 20, ...options });
  for (let at = 0; at < KEYS; at++) harness.put(`k${10_000 + at}`, 'v'.repeat(100));
  return harness;
}

/** Buffers that stay full until `open` is called. */
function fullBuffers() {
  const waiting: { isAbandoned: () => boolean; resume: () => void }[] = [];
  const wait = (_bytes: number, isAbandoned: () => boolean) =>
    new Promise<void>((resume) => waiting.push({ isAbandoned, resume }));
  return { waiting, responses: { hasRoomFor: () => false, wait } };
}

describe('FLOW-I4: a cancelled caller', () => {
  const SLICED = { store: { sliceKeysMax: 4 }, rangeBytesMax: 1 };

  it('stops its running and its queued reads within a few turns', async () => {
    const harness = await loaded(SLICED);
    const { store, turns } = harness.now;
    const caller = { cancelled: false };
    const compare = compareOf('k', { rangeEnd: b('l'), target: CompareTarget.VERSION, version: 1 });
    turns.hold();
    const reads = Promise.all([
      store.range(ALL, undefined, caller),
      store.range(ALL, undefined, caller),
      store.readTxn(txnOf([rangeOp('k', 'l')]), caller),
      store.readTxn(txnOf([], [], [compare]), caller),
    ]);
    await turns.step();
    caller.cancelled = true;
    for (let left = 3; left > 0; left--) await turns.step();
    assert.equal(turns.waiting, 0);
    assert.deepEqual((await reads).map(codeOf), Array(4).fill('MVCC_CANCELLED'));
    assert.equal(harness.rangeBytes, 0);
  });

  it('a page does not wait for the memory of earlier lists', async () => {
    const { store } = await loaded(SLICED);
    const done: string[] = [];
    const read = async (name: string, limit: number) => {
      ok(await store.range({ ...ALL, limit }));
      done.push(name);
    };
    await Promise.all([read('list', 0), read('list', 0), read('page', 100)]);
    assert.deepEqual(done, ['page', 'list', 'list']);
  });
});

describe('FLOW-I1: full client buffers', () => {
  const caller = { cancelled: false };

  it("delay neither a short response nor the member's own read", async () => {
    const { store } = await loaded(fullBuffers());
    assert.equal(ok(await store.range({ ...ALL, limit: 10 }, undefined, caller)).kvs.length, 10);
    assert.equal(ok(await store.range(ALL)).kvs.length, KEYS);
  });

  for (const [name, request] of Object.entries({ list: ALL, get: rangeOf('long') })) {
    it(`delay a long ${name}, which stays charged to the budget and keeps its revision`, async () => {
      const { waiting, responses } = fullBuffers();
      const harness = await loaded({ responses });
      harness.put('long', 'v'.repeat(SHORT_RESPONSE_BYTES));
      const { store } = harness;
      const expected = ok(await store.range(request)).kvs;
      const read = store.range(request, undefined, caller);
      for (const key of ['long', 'k10000']) harness.put(key, 'changed');
      while (waiting.length === 0) await turn();
      assert.ok(harness.rangeBytes > SHORT_RESPONSE_BYTES);
      const closed = store.close();
      assert.equal(waiting[0]?.isAbandoned(), true, 'a closing store does not wait for clients');
      waiting[0]?.resume();
      assert.deepEqual(ok(await read).kvs, expected);
      await closed;
    });
  }
});
