import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { AnyRequest } from '../../../../src/member/apply/requests.ts';
import { spaceCost } from '../../../../src/member/apply/space-cost.ts';
import {
  DeleteRangeRequest,
  LeaseGrantRequest,
  PutRequest,
  RangeRequest,
  RequestOp,
  TxnRequest,
} from '../../../../src/pb/index.ts';

const put = (keyBytes: number, valueBytes: number): PutRequest =>
  PutRequest.create({ key: new Uint8Array(keyBytes), value: new Uint8Array(valueBytes) });
const putOp = (bytes: number): RequestOp => RequestOp.create({ requestPut: put(1, bytes) });
const txn = (success: RequestOp[], failure: RequestOp[] = []): TxnRequest =>
  TxnRequest.create({ success, failure });
const nested = (request: TxnRequest): RequestOp => RequestOp.create({ requestTxn: request });
const range = RequestOp.create({ requestRange: RangeRequest.create({}) });
const deletion = RequestOp.create({ requestDeleteRange: DeleteRangeRequest.create({}) });

/** Bytes that etcd 3.6.14 charges for each request. */
const TABLE: [string, AnyRequest, number][] = [
  ['a put', { kind: 'put', request: put(3, 100) }, 359],
  ['a lease', { kind: 'leaseGrant', request: LeaseGrantRequest.create({}) }, 64],
  ['a txn without a put', { kind: 'txn', request: txn([range, deletion], [range]) }, 0],
  [
    'a txn whose success branch costs more',
    { kind: 'txn', request: txn([putOp(9), putOp(0)], [putOp(9)]) },
    523,
  ],
  [
    'a txn whose failure branch costs more',
    { kind: 'txn', request: txn([putOp(9)], [putOp(9), range, putOp(0)]) },
    523,
  ],
  [
    'nested txns, each charged for its costlier branch',
    {
      kind: 'txn',
      request: txn([putOp(1), nested(txn([putOp(3)], [nested(txn([], [putOp(10)]))]))]),
    },
    525,
  ],
  ['anything else', { kind: 'deleteRange', request: DeleteRangeRequest.create({}) }, 0],
];

describe('space cost', () => {
  for (const [name, request, cost] of TABLE) {
    it(`${name} -> ${cost}`, () => assert.equal(spaceCost(request), cost));
  }
});
