/**
 * The transactions of the leasing protocol, which etcd's client library and proxy speak too. A claim
 * on `key` is the key `<prefix>key`, with the lease of its owner. Nobody writes a claimed key: a
 * writer sets the claim to `REVOKE`, and waits until the owner has deleted it or its lease ends.
 */
import { equalBytes, fromLatin1 } from '../../../base/bytes.ts';
import type { LeaseId, Revision } from '../../../base/ids.ts';
import {
  Compare,
  CompareResult,
  CompareTarget,
  DeleteRangeRequest,
  KeyValue,
  PutRequest,
  RangeRequest,
  RequestOp,
  type ResponseOp,
  TxnRequest,
  type TxnResponse,
} from '../../../pb/index.ts';
import type { ProxyKeyRange } from '../key-space.ts';

/** TTL of an owner's lease, as in etcd's proxy. A dead owner blocks writers for up to this long. */
export const CLAIM_TTL_S = 60;

const REVOKE = fromLatin1('REVOKE');

export function isRevoked(claim: KeyValue): boolean {
  return equalBytes(claim.value, REVOKE);
}

/** Reads a key and creates `claim`, unless the key is already claimed or attached to a lease. */
export function readAndClaim(range: RangeRequest, claim: Uint8Array, lease: LeaseId): TxnRequest {
  const read = RequestOp.create({ requestRange: range });
  const requestTxn = TxnRequest.create({
    compare: [createdAt(claim, 0)],
    success: [RequestOp.create({ requestPut: PutRequest.create({ key: claim, lease }) })],
    failure: [rangeOp({ key: claim })],
  });
  return TxnRequest.create({
    compare: [Compare.create({ target: CompareTarget.LEASE, key: range.key, lease: 0n })],
    success: [read, RequestOp.create({ requestTxn })],
    failure: [read],
  });
}

/** Whether the response to {@link readAndClaim} shows that `lease` holds an unrevoked claim. */
export function isOwned({ responses }: TxnResponse, lease: LeaseId): boolean {
  const claiming = responses[1]?.responseTxn;
  if (claiming === undefined) return false;
  if (claiming.succeeded) return true;
  return claimsIn(claiming.responses).some((claim) => claim.lease === lease && !isRevoked(claim));
}

/** Executes `write` if no claim in `ranges` is newer than `checked`; else reads the claims. */
export function guardedWrite(
  write: RequestOp,
  ranges: readonly ProxyKeyRange[],
  checked: Revision,
): TxnRequest {
  const older = { target: CompareTarget.CREATE, result: CompareResult.LESS };
  return TxnRequest.create({
    compare: ranges.map((range) =>
      Compare.create({ ...older, ...range, createRevision: checked + 1 }),
    ),
    success: [write],
    failure: ranges.map(rangeOp),
  });
}

export function claimsIn(responses: readonly ResponseOp[]): KeyValue[] {
  return responses
    .flatMap(({ responseRange }) => responseRange?.kvs ?? [])
    .map((kv) => KeyValue.decode(kv));
}

/** A transaction that asks the owner to release its claim. */
export function claimRevocation(claim: KeyValue): TxnRequest {
  const requestPut = PutRequest.create({ key: claim.key, value: REVOKE, ignoreLease: true });
  return ifClaimExists(claim, { requestPut });
}

/** A transaction that releases a claim. */
export function release(claim: KeyValue): TxnRequest {
  return ifClaimExists(claim, {
    requestDeleteRange: DeleteRangeRequest.create({ key: claim.key }),
  });
}

function ifClaimExists(claim: KeyValue, operation: Partial<RequestOp>): TxnRequest {
  return TxnRequest.create({
    compare: [createdAt(claim.key, claim.createRevision)],
    success: [RequestOp.create(operation)],
  });
}

function createdAt(key: Uint8Array, createRevision: Revision): Compare {
  return Compare.create({ target: CompareTarget.CREATE, key, createRevision });
}

function rangeOp(range: Partial<ProxyKeyRange>): RequestOp {
  return RequestOp.create({ requestRange: RangeRequest.create(range) });
}
