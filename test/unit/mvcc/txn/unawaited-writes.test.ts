import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { runSteps } from '../../../../src/base/steps.ts';
import { type TxnRequest, TxnResponse } from '../../../../src/pb/index.ts';
import {
  codeOf,
  deleteOp,
  ok,
  putOp,
  rangeOf,
  rangeOp,
  rowsOf,
  txnOf,
  txnOp,
} from '../../../support/core/mvcc/requests.ts';
import { StoreHarness } from '../../../support/core/mvcc/store-harness.ts';

const LONG = 'v'.repeat(500);

async function applied(request: TxnRequest, isAwaited: boolean) {
  const harness = await StoreHarness.open();
  for (const key of ['a', 'b', 'c', 'd']) harness.put(key, LONG);
  const outcome = runSteps(harness.store.txn(request, isAwaited));
  const rows = rowsOf(await harness.store.range(rangeOf('a', 'z')));
  return { outcome, effects: { rows, events: harness.now.sink.commits } };
}

describe('FLOW-I3: a write that no client of this member waits for', () => {
  const keep = putOp('d', '', { ignoreValue: true, prevKv: true });
  for (const [name, ops] of Object.entries({
    keys: [putOp('a', '1', { prevKv: true }), rangeOp('c'), deleteOp('b', '', true), keep],
    spans: [rangeOp('a', 'z'), txnOp([rangeOp('a', 'z'), deleteOp('a', 'd', true)]), keep],
  })) {
    it(`${name}: has the same effects, and no value in its response`, async () => {
      const [full, bare] = [await applied(txnOf(ops), true), await applied(txnOf(ops), false)];
      assert.deepEqual(bare.effects, full.effects);
      assert.ok(TxnResponse.encode(ok(full.outcome)).length > 4 * LONG.length);
      assert.ok(TxnResponse.encode(ok(bare.outcome)).length < 100);
    });

    it(`${name}: fails for an invalid range like any other`, async () => {
      const request = txnOf([...ops, rangeOp('a', '', { revision: 99 })]);
      const [full, bare] = [await applied(request, true), await applied(request, false)];
      assert.equal(codeOf(bare.outcome), 'MVCC_FUTURE_REVISION');
      assert.deepEqual(bare.effects, full.effects);
    });
  }
});
