/** The unary requests that workloads are made of. */
import { KVService, PutRequest, RangeRequest, RequestOp, TxnRequest } from '../../src/pb/index.ts';
import type { Request, RequestKind } from '../load/request-set.ts';
import { checkHeader, checkKeys, checkSucceeded } from '../load/responses.ts';
import type { KeySpace } from './key-space.ts';

export type BuildRequest = (index: number) => Request;

export const PUT: RequestKind = {
  path: KVService.methods.Put.path,
  writes: true,
  streaming: false,
  check: checkHeader,
};

const RANGE = { path: KVService.methods.Range.path, writes: false, streaming: false } as const;

const TXN: RequestKind = {
  path: KVService.methods.Txn.path,
  writes: true,
  streaming: false,
  check: checkSucceeded,
};

/** Writes a new value to a present key, of the first `distinct` ones counted round. */
export function putRequests(space: KeySpace, distinct: number = space.size): BuildRequest {
  return (index) => {
    const request = PutRequest.create({
      key: space.present(index % distinct),
      value: space.value(index),
    });
    return { kind: PUT, body: PutRequest.encode(request) };
  };
}

/** Reads a present key. */
export function rangeRequests(space: KeySpace): BuildRequest {
  const kind: RequestKind = { ...RANGE, check: checkKeys(1, space.valueBytes) };
  return (index) => {
    const request = RangeRequest.create({ key: space.present(index) });
    return { kind, body: RangeRequest.encode(request) };
  };
}

/** Reads so many present keys that are neighbours. */
export function spanRequests(space: KeySpace, keys: number): BuildRequest {
  const kind: RequestKind = { ...RANGE, check: checkKeys(keys, space.valueBytes) };
  return (index) => {
    const request = RangeRequest.create(space.span(index, keys));
    return { kind, body: RangeRequest.encode(request) };
  };
}

/** Writes several present keys in one transaction. */
export function batchRequests(space: KeySpace, batch: number): BuildRequest {
  return (index) => {
    const success: RequestOp[] = [];
    const end = Math.min((index + 1) * batch, space.size);
    for (let key = index * batch; key < end; key++) {
      success.push(RequestOp.create({ requestPut: put(space, key) }));
    }
    return { kind: TXN, body: TxnRequest.encode(TxnRequest.create({ success })) };
  };
}

/** Alternates between two kinds of request, starting with `even`. */
export function alternating(even: BuildRequest, odd: BuildRequest): BuildRequest {
  return (index) => (index % 2 === 0 ? even : odd)(index);
}

function put(space: KeySpace, index: number): PutRequest {
  return PutRequest.create({ key: space.present(index), value: space.value(index) });
}
