/** The less common requests that read stored values. Each is the body of a txn. */
import {
  Compare,
  CompareResult,
  CompareTarget,
  PutRequest,
  RangeRequest,
  RequestOp,
  SortOrder,
  SortTarget,
  type TxnRequest,
} from '../../src/pb/index.ts';
import type { DataSet } from './data-set.ts';

export interface OtherRead {
  readonly calls: number;
  /** How many values the response must have. */
  readonly values: number;
  /** `past` is a revision at which all keys existed. */
  readonly txn: (data: DataSet, past: number) => Partial<TxnRequest>;
}

const range = (request: Partial<RangeRequest>): RequestOp =>
  RequestOp.create({ requestRange: RangeRequest.create(request) });
const put = (request: Partial<PutRequest>): RequestOp =>
  RequestOp.create({ requestPut: PutRequest.create(request) });
const differs = (keys: Partial<Compare>): Compare =>
  Compare.create({
    ...keys,
    target: CompareTarget.VALUE,
    result: CompareResult.NOT_EQUAL,
    value: Buffer.from('x'),
  });
const WRITE = put({ key: Buffer.from('mark') });
const BY_AGE = { sortTarget: SortTarget.MOD, sortOrder: SortOrder.DESCEND };

export const OTHER_READS: Readonly<Record<string, OtherRead>> = {
  'past get': {
    calls: 1000,
    values: 1,
    txn: (data, revision) => ({ success: [range({ key: data.randomKey(), revision })] }),
  },
  'past page': {
    calls: 32,
    values: 500,
    txn: (data, revision) => ({ success: [range({ ...data.randomSpan(500), revision })] }),
  },
  'sorted page': {
    calls: 32,
    values: 500,
    txn: (data) => ({ success: [range({ ...data.randomSpan(500), ...BY_AGE })] }),
  },
  'compare of 500 keys': {
    calls: 32,
    values: 0,
    txn: (data) => ({ compare: [differs(data.randomSpan(500))] }),
  },
  'write after a value compare': {
    calls: 600,
    values: 0,
    txn: (data) => ({ compare: [differs({ key: data.randomKey() })], success: [WRITE] }),
  },
  'write with 16 gets': {
    calls: 200,
    values: 16,
    txn: (data) => ({ success: [WRITE, ...data.randomGets(16)] }),
  },
  'write with a past get': {
    calls: 600,
    values: 1,
    txn: (data, revision) => ({ success: [WRITE, range({ key: data.randomKey(), revision })] }),
  },
  'write with a page of 100': {
    calls: 64,
    values: 100,
    txn: (data) => ({ success: [WRITE, range(data.randomSpan(100))] }),
  },
  'put that keeps its value': {
    calls: 600,
    values: 0,
    txn: (data) => ({ success: [put({ key: data.randomKey(), ignoreValue: true, prevKv: true })] }),
  },
};
