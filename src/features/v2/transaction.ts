/** Builds and proposes the v3 transactions that store changes to the v2 tree. */

import { fromLatin1, latin1 } from '../../base/bytes.ts';
import type { Revision } from '../../base/ids.ts';
import type { Outcome } from '../../member/apply/requests.ts';
import type { MemberView } from '../../member/runtime/member-view.ts';
import { UNCANCELLABLE } from '../../member/runtime/writes/write.ts';
import { type Requester } from '../../member/runtime/writes/writes.ts';
import {
  Compare,
  CompareResult,
  CompareTarget,
  DeleteRangeRequest,
  PutRequest,
  RequestOp,
  TxnRequest,
} from '../../pb/index.ts';
import { INDEX_KEY, parseRowKey, type TreeChanges } from '../../v2/index.ts';

export type Proposer = Pick<MemberView, 'auth' | 'propose'>;

/** Proposes as the v3 root user. The v2 API has its own users, and has already checked access. */
export function proposeAsRoot(
  member: Proposer,
  request: TxnRequest,
  done: (outcome: Outcome<'txn'>) => void,
  quota?: Pick<Requester, 'clientPuts' | 'isBatched'>,
): void {
  const { isEnabled, revision } = member.auth;
  const identity = isEnabled ? { username: 'root', revision } : undefined;
  // Even a lost expiry or ticket is proposed again, since clients' writes wait for it.
  member.propose('txn', request, done, {
    ...quota,
    identity,
    isInternal: true,
    call: UNCANCELLABLE,
  });
}

/**
 * Builds a transaction that applies `changes` if the mod revision of `INDEX_KEY` equals `unchanged`
 * (0 if the key does not exist). Its failure branch applies `otherwise`.
 */
export function transaction(
  changes: Partial<TreeChanges>,
  unchanged: Revision,
  otherwise: Partial<TreeChanges> = {},
): TxnRequest {
  const isUnchanged = Compare.create({
    result: CompareResult.EQUAL,
    target: CompareTarget.MOD,
    key: fromLatin1(INDEX_KEY),
    modRevision: unchanged,
  });
  return TxnRequest.create({
    compare: [isUnchanged],
    success: operations(changes),
    failure: operations(otherwise),
  });
}

/** The puts of nodes. A delete has none: it writes only the index and an event. */
export function nodePuts({ success }: TxnRequest): PutRequest[] {
  return success
    .flatMap(({ requestPut }) => requestPut ?? [])
    .filter(({ key }) => parseRowKey(latin1(key))?.kind === 'node');
}

/** Builds a transaction that applies `changes` unconditionally. */
export function unguarded(changes: Partial<TreeChanges>): TxnRequest {
  return TxnRequest.create({ success: operations(changes) });
}

function operations({
  removed = [],
  removedBelow = [],
  put = [],
}: Partial<TreeChanges>): RequestOp[] {
  const deletions = [
    ...removed.map((key) => ({ key: fromLatin1(key) })),
    ...removedBelow.map((prefix) => ({ key: fromLatin1(prefix), rangeEnd: endOf(prefix) })),
  ];
  return [
    ...deletions.map((range) =>
      RequestOp.create({ requestDeleteRange: DeleteRangeRequest.create(range) }),
    ),
    ...put.map(({ key, value }) =>
      RequestOp.create({ requestPut: PutRequest.create({ key: fromLatin1(key), value }) }),
    ),
  ];
}

/** The range end for `prefix`, which must end with a slash. */
function endOf(prefix: string): Uint8Array {
  return fromLatin1(`${prefix.slice(0, -1)}0`);
}
