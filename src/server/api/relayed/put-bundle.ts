/**
 * Validated puts of one caller that reach the main thread as one call. Each becomes its own entry.
 *
 * The request is the PutRequests, each prefixed by its length. The response is the term, then for
 * each put its revision, or 0 and its failure. An empty response means that none was proposed, and
 * that the thread must forward each put alone.
 */
import type { Identity } from '../../../auth/index.ts';
import { EMPTY_BYTES } from '../../../base/bytes.ts';
import { CodedError } from '../../../base/coded-error.ts';
import type { Revision, Term } from '../../../base/ids.ts';
import { fromJsonBytes, jsonBytes } from '../../../base/json-bytes.ts';
import type { RpcFailure, UnaryCall } from '../../../grpc/index.ts';
import { PutRequest, Reader, Writer } from '../../../pb/index.ts';
import { keyRefusal } from '../../apply/key-permissions.ts';
import type { Outcome } from '../../apply/requests.ts';
import type { Member } from '../../member/member.ts';
import type { Admission } from '../admission.ts';
import type { Callers } from '../callers.ts';
import { rpcFailure } from '../rpc-errors.ts';

export interface PutBundlePorts {
  readonly member: Member;
  readonly callers: Callers;
  /** The admission of Put. */
  readonly admission: Admission;
}

type PutResult = Revision | RpcFailure;

const writer = new Writer();

/** The bytes are valid until the next call. */
export function encodedPuts(requests: readonly Uint8Array[]): Uint8Array {
  writer.reset();
  for (let at = requests.length - 1; at >= 0; at--) writer.bytes(requests[at] as Uint8Array);
  return writer.view();
}

/** The main thread's side. It rejects nothing itself, so that errors keep their usual precedence. */
export function proposePuts(call: UnaryCall, bytes: Uint8Array, ports: PutBundlePorts): void {
  ports.callers.find(call, (identity) => {
    if (identity instanceof CodedError) return call.reply(EMPTY_BYTES);
    const requests = admitAll(call, bytes, identity, ports);
    if (requests === undefined) call.reply(EMPTY_BYTES);
    else proposeAll(call, requests, identity, ports.member);
  });
}

function proposeAll(
  call: UnaryCall,
  requests: readonly PutRequest[],
  identity: Identity,
  member: Member,
): void {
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

/** Decodes the puts; undefined if one of them does not pass admission, or is not permitted. */
function admitAll(
  call: UnaryCall,
  bytes: Uint8Array,
  identity: Identity,
  { member, admission }: PutBundlePorts,
): PutRequest[] | undefined {
  const requests: PutRequest[] = [];
  for (const reader = new Reader(bytes); !reader.done; ) {
    const encoded = reader.bytes();
    if (!admission.admits(call, encoded, member.shared)) return undefined;
    const request = PutRequest.decode(encoded);
    if (keyRefusal({ kind: 'put', request }, identity, member) !== undefined) return undefined;
    requests.push(request);
  }
  return requests;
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

/** Decodes a response that is not empty. */
export function decodedResults(response: Uint8Array): { term: Term; results: PutResult[] } {
  const reader = new Reader(response);
  const term = reader.uint64Counter();
  const results: PutResult[] = [];
  while (!reader.done) {
    const revision = reader.uint64Counter();
    results.push(revision > 0 ? revision : (fromJsonBytes(reader.bytes()) as RpcFailure));
  }
  return { term, results };
}
