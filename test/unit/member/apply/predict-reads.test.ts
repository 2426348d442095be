import assert from 'node:assert/strict';
import { it } from 'node:test';
import { encodeEntryData } from '../../../../src/member/apply/entry-data.ts';
import { predictReads, UNCERTAIN_KEYS_MAX } from '../../../../src/member/apply/predict-reads.ts';
import { Compare, Entry, RangeRequest, RequestOp, TxnRequest } from '../../../../src/pb/index.ts';

const [key, rangeEnd] = [Uint8Array.of(1), Uint8Array.of(2)];
const list = [RequestOp.create({ requestRange: RangeRequest.create({ key, rangeEnd }) })];

function limitsOf(txn: Partial<TxnRequest>): (number | undefined)[] {
  const header = { ID: 1n, username: '', authRevision: 0 };
  const data = encodeEntryData(header, 'txn', TxnRequest.create(txn)).slice();
  const named = predictReads([Entry.create({ data })], undefined as never, () => true);
  return [...named].map(([{ limit }]) => limit);
}

it('a whole range is predicted only if its branch is certain to run', () => {
  const short = UNCERTAIN_KEYS_MAX - 1;
  assert.deepEqual(limitsOf({ success: list, failure: list }), [0, short]);
  const compare = [Compare.create({ key })];
  assert.deepEqual(limitsOf({ compare, success: list, failure: list }), [short, short]);
});
