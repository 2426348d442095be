/**
 * The fast path for Put. The connection thread validates puts, sends those of one event loop turn
 * to the main thread in bundles (`put-bundle.ts`), and encodes the responses. It never rejects a
 * put itself: one that cannot be bundled is forwarded alone, as a regular call.
 */
import { defined } from '../../../base/assert.ts';
import { RpcError, type RpcFailure, type UnaryCall } from '../../../grpc/index.ts';
import { checkPutRequest } from '../../../mvcc/index.ts';
import { PutRequest, PutResponse } from '../../../pb/index.ts';
import { SharedStatus } from '../../runtime/state/thread-mirror.ts';
import { isCallOver } from '../../runtime/writes/write.ts';
import { Admission } from '../admission.ts';
import { type AdmissionOptions, BUNDLE_CHECKS } from '../admission-checks.ts';
import { decoded } from '../decoded-request.ts';
import { LocalUnaryCall } from '../local-call.ts';
import { failureOf } from '../rpc-errors.ts';
import { isFastPathOpen, type ThreadPorts } from './fast-path.ts';
import {
  MainThreadMethod,
  PUT_PATH,
  RELAYED_METADATA,
  type UnaryHandler,
  unaryHandler,
} from './main-thread-methods.ts';
import { decodeResults, encodePuts } from './put-bundle.ts';

/** Limit for the puts in one bundle, since the main thread proposes them without yielding. */
export const BUNDLE_PUTS_MAX = 128;
/** Bytes at which a bundle is full. A larger put is forwarded alone. */
const BUNDLE_BYTES = 32_768;
/** Limit for bundled puts in flight. More are forwarded alone, under `FORWARDED_BYTES_MAX`. */
const PUTS_IN_FLIGHT_LIMIT = 16_384;

/** Consecutive puts with the same credentials, possibly from different connections. */
interface Bundle {
  /**
   * The main thread sees only this call's metadata and certificate, so all calls must share them.
   */
  readonly first: UnaryCall;
  /** The values of `RELAYED_METADATA` in `first`. */
  readonly metadata: readonly (string | undefined)[];
  readonly calls: UnaryCall[];
  readonly requests: Uint8Array[];
  bytes: number;
}

export class ThreadPuts {
  readonly #ports: ThreadPorts;
  readonly #status: SharedStatus;
  readonly #admission: Admission;
  readonly #forwardPut: UnaryHandler;
  readonly #forwardBundle: UnaryHandler;
  /** The bundle that is still accepting puts. */
  #openBundle: Bundle | undefined;
  /** Bundled puts without a response, those in the open bundle included. */
  #inFlight = 0;
  #isSendScheduled = false;

  constructor(options: AdmissionOptions, ports: ThreadPorts) {
    this.#ports = ports;
    this.#status = new SharedStatus(ports.member.status);
    this.#admission = new Admission(PUT_PATH, options, BUNDLE_CHECKS);
    this.#forwardPut = unaryHandler(ports.main.table, PUT_PATH);
    this.#forwardBundle = unaryHandler(ports.main.table, MainThreadMethod.PUTS);
  }

  /** Handles a Put call. `bytes` is the encoded PutRequest. */
  put(call: UnaryCall, bytes: Uint8Array): void {
    if (!this.#isBundleable(call, bytes)) {
      this.send();
      return this.#forwardPut(call, bytes);
    }
    const bundle = this.#bundleFor(call);
    bundle.calls.push(call);
    bundle.requests.push(bytes);
    bundle.bytes += bytes.length;
    this.#inFlight++;
    if (bundle.calls.length === BUNDLE_PUTS_MAX || bundle.bytes >= BUNDLE_BYTES) this.send();
    if (!this.#isSendScheduled) this.#ports.scheduler.defer(this.#endTurn);
    this.#isSendScheduled = true;
  }

  /** Sends the open bundle now. To be called before forwarding a write, which would overtake it. */
  send(): void {
    const bundle = this.#openBundle;
    if (bundle === undefined) return;
    this.#openBundle = undefined;
    // A local call, so that the deadline or cancellation of `first` does not fail the other puts.
    const call = new LocalUnaryCall(bundle.first, (outcome) => this.#settle(bundle, outcome));
    const peers = bundle.calls.map(({ peer }) => peer);
    this.#forwardBundle(call, encodePuts(bundle.requests, peers));
  }

  readonly #endTurn = (): void => {
    this.#isSendScheduled = false;
    this.send();
    // The relay's own flush may already have run in this turn; do not wait for the next one.
    this.#ports.main.flush();
  };

  /** Whether a put is admitted, valid, cheap to propose, and has only a header as its response. */
  #isBundleable(call: UnaryCall, bytes: Uint8Array): boolean {
    if (this.#inFlight >= PUTS_IN_FLIGHT_LIMIT || bytes.length > BUNDLE_BYTES) return false;
    const status = this.#status.load();
    if (!isFastPathOpen(status) || !this.#admission.admits(call, bytes, status)) return false;
    const request = decoded(PutRequest, bytes, 'unary');
    if (request instanceof RpcError || request.prevKv) return false;
    // Authorizing a put with a lease checks every key attached to the lease. Bundles bypass fair
    // queuing, so a put that expensive must go through its own connection's queue.
    if (status.isAuthEnabled && request.lease !== 0n) return false;
    return checkPutRequest(request) === undefined;
  }

  /**
   * Returns the open bundle if `call` has its credentials; otherwise sends it and opens another.
   */
  #bundleFor(call: UnaryCall): Bundle {
    if (this.#openBundle !== undefined && hasSameCaller(this.#openBundle, call))
      return this.#openBundle;
    this.send();
    const metadata = RELAYED_METADATA.map((name) => call.metadata(name));
    this.#openBundle = { first: call, metadata, calls: [], requests: [], bytes: 0 };
    return this.#openBundle;
  }

  /** Completes each call of a bundle from the main thread's response, or forwards each alone. */
  #settle({ first, calls, requests }: Bundle, outcome: Uint8Array | RpcFailure): void {
    this.#inFlight -= calls.length;
    if (outcome instanceof Uint8Array && outcome.length === 0) {
      // Nothing was proposed. The bundle set `first.user`, but the resent put may be rejected
      // before it is authenticated, and its request log entry must then name no user.
      first.user = undefined;
      return calls.forEach((call, at) => this.#forwardPut(call, requests[at] as Uint8Array));
    }
    this.#ports.requests.count('unary', first.metadata('client-api-version'), calls.length);
    if (!(outcome instanceof Uint8Array)) return calls.forEach((call) => call.fail(outcome));
    const { clusterId, memberId } = this.#ports.member;
    const { term: raftTerm, results } = decodeResults(outcome);
    calls.forEach((call, at) => {
      const result = defined(results[at], 'each put must have a result');
      call.user = first.user;
      if (result === 'lost') {
        if (isCallOver(call)) return call.fail(failureOf('SERVER_WRITE_LOST'));
        return this.#forwardPut(call, requests[at] as Uint8Array);
      }
      if (typeof result !== 'number') return call.fail(result);
      const header = { clusterId, memberId, revision: result, raftTerm };
      call.reply(PutResponse.encode({ header, prevKv: undefined }));
    });
  }
}

function hasSameCaller({ first, metadata }: Bundle, call: UnaryCall): boolean {
  for (let at = 0; at < metadata.length; at++) {
    if (metadata[at] !== call.metadata(RELAYED_METADATA[at] as string)) return false;
  }
  return first.clientCommonName === call.clientCommonName;
}
