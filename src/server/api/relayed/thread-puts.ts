/**
 * Validates puts in a connection thread, sends those of one turn to the main thread in bundles, and
 * encodes their responses. It never rejects a put: one that cannot be bundled is forwarded alone.
 */
import { defined } from '../../../base/assert.ts';
import { RpcError, type RpcFailure, type UnaryCall } from '../../../grpc/index.ts';
import { checkPutRequest } from '../../../mvcc/index.ts';
import { PutRequest, PutResponse } from '../../../pb/index.ts';
import { SharedStatus } from '../../member/state/shared-state.ts';
import { Admission } from '../admission.ts';
import type { AdmissionOptions } from '../admission-checks.ts';
import { decoded } from '../decoded-request.ts';
import { LocalUnaryCall } from '../local-call.ts';
import { isFastPathOpen, type ThreadPorts } from './fast-path.ts';
import {
  MainThreadMethod,
  PUT_PATH,
  RELAYED_METADATA,
  type UnaryHandler,
  unaryHandler,
} from './main-thread-methods.ts';
import { decodedResults, encodedPuts } from './put-bundle.ts';

/** Puts in one bundle, which the main thread proposes without yielding. */
export const BUNDLE_PUTS_MAX = 128;
/** Bytes at which a bundle is full. A larger put is forwarded alone. */
const BUNDLE_BYTES = 32_768;
/** Bundled puts that may be in flight. Further puts are forwarded alone, under the relay's bound. */
const WAITING_PUTS = 16_384;

interface Bundle {
  /** The main thread sees this call only, so all calls must have its metadata and certificate. */
  readonly first: UnaryCall;
  /** The values of `RELAYED_METADATA`. */
  readonly metadata: readonly (string | undefined)[];
  readonly calls: UnaryCall[];
  readonly requests: Uint8Array[];
  bytes: number;
}

export class ThreadPuts {
  readonly #ports: ThreadPorts;
  readonly #status: SharedStatus;
  readonly #admission: Admission;
  readonly #alone: UnaryHandler;
  readonly #together: UnaryHandler;
  #forming: Bundle | undefined;
  #waiting = 0;
  #isPlanned = false;

  constructor(options: AdmissionOptions, ports: ThreadPorts) {
    this.#ports = ports;
    this.#status = new SharedStatus(ports.member.status);
    this.#admission = new Admission(PUT_PATH, options);
    this.#alone = unaryHandler(ports.main.table, PUT_PATH);
    this.#together = unaryHandler(ports.main.table, MainThreadMethod.PUTS);
  }

  put(call: UnaryCall, bytes: Uint8Array): void {
    if (!this.#isBundleable(call, bytes)) {
      this.send();
      return this.#alone(call, bytes);
    }
    const bundle = this.#bundleFor(call);
    bundle.calls.push(call);
    bundle.requests.push(bytes);
    bundle.bytes += bytes.length;
    this.#waiting++;
    if (bundle.calls.length === BUNDLE_PUTS_MAX || bundle.bytes >= BUNDLE_BYTES) this.send();
    if (!this.#isPlanned) this.#ports.scheduler.defer(this.#endTurn);
    this.#isPlanned = true;
  }

  /** Sends the open bundle now, so that a later write does not overtake its puts. */
  send(): void {
    const bundle = this.#forming;
    if (bundle === undefined) return;
    this.#forming = undefined;
    const call = new LocalUnaryCall(bundle.first, (outcome) => this.#settle(bundle, outcome));
    this.#together(call, encodedPuts(bundle.requests));
  }

  readonly #endTurn = (): void => {
    this.#isPlanned = false;
    this.send();
    this.#ports.main.flush();
  };

  /** Whether a put is admitted, valid, cheap to propose, and has only a header as its response. */
  #isBundleable(call: UnaryCall, bytes: Uint8Array): boolean {
    if (this.#waiting >= WAITING_PUTS || bytes.length > BUNDLE_BYTES) return false;
    const status = this.#status.load();
    if (!isFastPathOpen(status) || !this.#admission.admits(call, bytes, status)) return false;
    const request = decoded(PutRequest, bytes, 'unary');
    if (request instanceof RpcError || request.prevKv) return false;
    // Authorizing a put with a lease visits every key of the lease. Bundles are not queued, so such
    // a put has to wait in the queue of its own connection.
    if (status.isAuthEnabled && request.lease !== 0n) return false;
    return checkPutRequest(request) === undefined;
  }

  #bundleFor(call: UnaryCall): Bundle {
    if (this.#forming !== undefined && hasSameCaller(this.#forming, call)) return this.#forming;
    this.send();
    const metadata = RELAYED_METADATA.map((name) => call.metadata(name));
    this.#forming = { first: call, metadata, calls: [], requests: [], bytes: 0 };
    return this.#forming;
  }

  #settle({ first, calls, requests }: Bundle, outcome: Uint8Array | RpcFailure): void {
    this.#waiting -= calls.length;
    if (outcome instanceof Uint8Array && outcome.length === 0) {
      // Each put is identified again, or rejected before that; its record must say which.
      first.user = undefined;
      return calls.forEach((call, at) => this.#alone(call, requests[at] as Uint8Array));
    }
    this.#ports.requests.count('unary', first.metadata('client-api-version'), calls.length);
    if (!(outcome instanceof Uint8Array)) return calls.forEach((call) => call.fail(outcome));
    const { clusterId, memberId } = this.#ports.member;
    const { term: raftTerm, results } = decodedResults(outcome);
    calls.forEach((call, at) => {
      const result = defined(results[at], 'each put has a result');
      call.user = first.user;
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
