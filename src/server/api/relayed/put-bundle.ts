/**
 * Checked puts of one caller that cross to the core as one call. Each becomes an entry of its own.
 *
 * The request is the PutRequests, each behind its length. The answer is the term, then for each put its
 * revision, or 0 and its failure. An empty answer says that none was proposed: each has to come alone.
 */
import type { Identity } from '../../../auth/index.ts';
import { EMPTY_BYTES } from '../../../base/bytes.ts';
import type { Revision, Term } from '../../../base/ids.ts';
import { fromJsonBytes, jsonBytes } from '../../../base/json-bytes.ts';
import type { RpcFailure, UnaryCall } from '../../../grpc/index.ts';
import { PutRequest, Reader, Writer } from '../../../pb/index.ts';
import { keyRefusal } from '../../apply/key-permissions.ts';
import type { Outcome } from '../../apply/requests.ts';
import { spaceCost } from '../../apply/space-cost.ts';
import type { MemberView } from '../../member/member-view.ts';
import type { SharedState } from '../../member/state/shared-state.ts';
import { rpcFailure } from '../rpc-errors.ts';

export type SharingMember = MemberView & { readonly shared: Pick<SharedState, 'isUsual'> };
type PutResult = Revision | RpcFailure;

const writer = new Writer();

/** The bytes are good until the next call. */
export function encodedPuts(requests: readonly Uint8Array[]): Uint8Array {
  writer.reset();
  for (let at = requests.length - 1; at >= 0; at--) writer.bytes(requests[at] as Uint8Array);
  return writer.view();
}

/** The core's end. */
export function proposePuts(
  call: UnaryCall,
  bytes: Uint8Array,
  identity: Identity,
  member: SharingMember,
): void {
  const requests = admitted(bytes, identity, member);
  if (requests === undefined) return call.reply(EMPTY_BYTES);
  const results = requests.map((): PutResult => 0);
  let left = requests.length;
  requests.forEach((request, at) => {
    const done = (outcome: Outcome<'put'>): void => {
      results[at] =
        outcome.error === undefined
          ? (outcome.response.header?.revision ?? member.store.currentRevision)
          : rpcFailure(outcome.error);
      if (--left === 0) call.reply(encodedResults(member.raft.term, results));
    };
    member.propose('put', request, done, identity);
  });
}

/** The puts, unless the KV service might refuse one of them. */
function admitted(
  bytes: Uint8Array,
  identity: Identity,
  member: SharingMember,
): PutRequest[] | undefined {
  if (!member.shared.isUsual) return undefined;
  const requests: PutRequest[] = [];
  let costMost = 0;
  for (const reader = new Reader(bytes); !reader.done; ) {
    const outerEnd = reader.enter();
    const wanted = { kind: 'put', request: PutRequest.decodeFrom(reader) } as const;
    reader.leave(outerEnd);
    if (keyRefusal(wanted, identity, member) !== undefined) return undefined;
    costMost = Math.max(costMost, spaceCost(wanted));
    requests.push(wanted.request);
  }
  return member.quota.hasRoomFor(costMost) ? requests : undefined;
}

function encodedResults(term: Term, results: PutResult[]): Uint8Array {
  writer.reset();
  for (const result of results.reverse()) {
    if (typeof result !== 'number')
      writer.bytes(jsonBytes({ code: result.code, message: result.message }));
    writer.uint64Counter(typeof result === 'number' ? result : 0);
  }
  writer.uint64Counter(term);
  return writer.finishBrief();
}

/** Reads an answer that is not empty. */
export function decodedResults(answer: Uint8Array): { term: Term; results: PutResult[] } {
  const reader = new Reader(answer);
  const term = reader.uint64Counter();
  const results: PutResult[] = [];
  while (!reader.done) {
    const revision = reader.uint64Counter();
    results.push(revision > 0 ? revision : (fromJsonBytes(reader.bytes()) as RpcFailure));
  }
  return { term, results };
}
