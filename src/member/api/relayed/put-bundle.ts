/**
 * Put bundles: validated puts with the same credentials, relayed as one call. The main thread then
 * identifies one caller and sends one response for all of them. A bundle is not a transaction: each
 * put becomes its own raft entry, and succeeds or fails on its own.
 *
 * - Request: the clients' addresses as lines of one text, and then the encoded PutRequests. Each is
 *   prefixed by its length as a varint.
 * - Response: the raft term, then for each put its revision, or 0 and, as length-prefixed JSON,
 *   its failure or `"lost"`.
 * - An empty response means that no put was proposed, and the thread must forward each one alone.
 */
import type { Identity } from '../../../auth/index.ts';
import { EMPTY_BYTES } from '../../../base/bytes.ts';
import { CodedError } from '../../../base/coded-error.ts';
import type { Revision, Term } from '../../../base/ids.ts';
import { fromJsonBytes, jsonBytes } from '../../../base/json-bytes.ts';
import { utf8Text } from '../../../base/utf8.ts';
import type { RpcFailure, UnaryCall } from '../../../grpc/index.ts';
import { PutRequest, Reader, Writer } from '../../../pb/index.ts';
import { keyDenial } from '../../apply/key-permissions.ts';
import type { Outcome } from '../../apply/requests.ts';
import type { ServerErrorCode } from '../../cluster/server-error.ts';
import type { Member } from '../../runtime/member.ts';
import type { WriteCall } from '../../runtime/writes/write.ts';
import type { Admission } from '../admission.ts';
import { type Callers, clientOf } from '../callers.ts';
import type { RateLimiter } from '../limits/rate-limiter.ts';
import { rpcFailure } from '../rpc-errors.ts';

export interface PutBundlePorts {
  readonly member: Member;
  readonly callers: Callers;
  readonly rates: Pick<RateLimiter, 'admitsPut'>;
  /** The admission checks of the Put method. */
  readonly admission: Admission;
}

/** Stands for the call of one put. Only the thread knows whether that is over, so it decides on a retry. */
class BundledCall implements WriteCall {
  readonly forbidsRetry = true;
  readonly redirect = 'bundle';
  readonly #bundle: UnaryCall;
  readonly #peers: Uint8Array;
  readonly #at: number;

  constructor(bundle: UnaryCall, peers: Uint8Array, at: number) {
    this.#bundle = bundle;
    this.#peers = peers;
    this.#at = at;
  }

  /** True only if the thread has exited. */
  get cancelled(): boolean {
    return this.#bundle.cancelled;
  }

  /** Decoded only for a write that is late. */
  get peer(): string {
    return utf8Text(this.#peers)?.split('\n')[this.#at] ?? '';
  }

  get user(): string | undefined {
    return this.#bundle.user;
  }

  get clientCommonName(): string | undefined {
    return this.#bundle.clientCommonName;
  }
}

const NOT_APPLIED: ReadonlySet<string> = new Set<ServerErrorCode>([
  'SERVER_WRITE_LOST',
  'SERVER_REDIRECTED',
  'SERVER_OVER_QUOTA',
]);

/** `lost`: the put is proven not to be applied, now or later. So is one that exceeds a limit. */
type PutResult = Revision | RpcFailure | 'lost';

interface DecodedPut {
  readonly request: PutRequest;
  readonly bytes: number;
}

/** Fills its buffer from the end, so both encoders write their fields in reverse order. */
const writer = new Writer();

/** Encodes a bundle's request. The bytes are only valid until this module next encodes anything. */
export function encodePuts(requests: readonly Uint8Array[], peers: readonly string[]): Uint8Array {
  writer.reset();
  for (let at = requests.length - 1; at >= 0; at--) writer.bytes(requests[at] as Uint8Array);
  writer.string(peers.join('\n'));
  return writer.view();
}

/**
 * Handles a bundle on the main thread: proposes all of its puts, or none if any fails
 * authentication, admission or authorization. It reports no such error itself. The thread resends
 * the puts through the regular handler, which yields the same error as for a put that was never
 * bundled.
 */
export function proposePuts(call: UnaryCall, bytes: Uint8Array, ports: PutBundlePorts): void {
  ports.callers.find(call, (identity) => {
    if (identity instanceof CodedError) return call.reply(EMPTY_BYTES);
    const reader = new Reader(bytes);
    const peers = reader.bytes();
    const requests = admitAll(call, reader, identity, ports);
    if (requests === undefined) call.reply(EMPTY_BYTES);
    else proposeAll(call, { requests, peers }, identity, ports);
  });
}

/** Proposes the puts in order, and responds when the last of them has completed. */
function proposeAll(
  call: UnaryCall,
  { requests, peers }: { readonly requests: readonly DecodedPut[]; readonly peers: Uint8Array },
  identity: Identity,
  { member, rates }: PutBundlePorts,
): void {
  const results = requests.map((): PutResult => 0);
  const client = clientOf(call, identity);
  let left = requests.length;
  const settle = (at: number, result: PutResult): void => {
    results[at] = result;
    if (--left === 0) call.reply(encodeResults(member.raft.term, results));
  };
  requests.forEach(({ request, bytes }, at) => {
    if (!rates.admitsPut(client, request, bytes)) return settle(at, 'lost');
    const done = (outcome: Outcome<'put'>): void => {
      if (outcome.error === undefined)
        settle(at, outcome.response.header?.revision ?? member.store.currentRevision);
      else settle(at, NOT_APPLIED.has(outcome.error.code) ? 'lost' : rpcFailure(outcome.error));
    };
    const own = new BundledCall(call, peers, at);
    member.propose('put', request, done, { identity, call: own, isBatched: true });
  });
}

/**
 * Decodes the puts; undefined if one fails admission or authorization. Admission runs again here
 * because the thread's status may be stale, and the thread cannot check the backend quota.
 */
function admitAll(
  call: UnaryCall,
  reader: Reader,
  identity: Identity,
  { member, admission }: PutBundlePorts,
): DecodedPut[] | undefined {
  const requests: DecodedPut[] = [];
  while (!reader.done) {
    const encoded = reader.bytes();
    if (!admission.admits(call, encoded, member.shared)) return undefined;
    const request = PutRequest.decode(encoded);
    if (keyDenial({ kind: 'put', request }, identity, member) !== undefined) return undefined;
    requests.push({ request, bytes: encoded.length });
  }
  return requests;
}

function encodeResults(term: Term, results: PutResult[]): Uint8Array {
  writer.reset();
  for (const result of results.reverse()) {
    if (result === 'lost') writer.bytes(jsonBytes(result));
    else if (typeof result !== 'number')
      writer.bytes(jsonBytes({ code: result.code, message: result.message }));
    writer.uint64Counter(typeof result === 'number' ? result : 0);
  }
  writer.uint64Counter(term);
  return writer.finishBrief();
}

/** Decodes a non-empty response. `results` is in the order of the bundle's puts. */
export function decodeResults(response: Uint8Array): { term: Term; results: PutResult[] } {
  const reader = new Reader(response);
  const term = reader.uint64Counter();
  const results: PutResult[] = [];
  while (!reader.done) {
    const revision = reader.uint64Counter();
    results.push(revision > 0 ? revision : (fromJsonBytes(reader.bytes()) as PutResult));
  }
  return { term, results };
}
