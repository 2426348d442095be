/**
 * Checks puts in a connection thread, sends those of a turn to the core in bundles, and encodes their
 * answers. It refuses nothing by itself: whatever is not plain goes to the core alone.
 */
import { defined } from '../../../base/assert.ts';
import { RpcError, type RpcFailure, type UnaryCall } from '../../../grpc/index.ts';
import { checkPutRequest } from '../../../mvcc/index.ts';
import { PutRequest, PutResponse } from '../../../pb/index.ts';
import { ASK_THE_CORE, Standing } from '../../member/state/shared-state.ts';
import { certifiedName, tokenOf } from '../callers.ts';
import { versionOf } from '../client-requests.ts';
import { decoded } from '../decoded-request.ts';
import { LocalUnaryCall } from '../local-call.ts';
import { isReserved } from '../reserved-keys.ts';
import { CoreMethod, PUT_PATH, type UnaryHandler, unaryHandler } from './core-methods.ts';
import { decodedResults, encodedPuts } from './put-bundle.ts';
import type { ThreadPorts } from './thread-reads.ts';

/** Puts of a bundle, which the core takes in one go. */
export const BUNDLE_PUTS_MAX = 128;
/** Bytes at which a bundle is full. A put of more goes alone. */
const BUNDLE_BYTES = 32_768;
/** Bundled puts that may wait for their answers; further ones go alone, under the relay's bound. */
const WAITING_PUTS = 16_384;

interface Bundle {
  /** The core takes this call's caller for that of all: they show the same token and name. */
  readonly first: UnaryCall;
  readonly token: string | undefined;
  readonly name: string | undefined;
  readonly version: string;
  readonly calls: UnaryCall[];
  readonly requests: Uint8Array[];
  bytes: number;
}

export class ThreadPuts {
  readonly #ports: ThreadPorts;
  readonly #standing: Standing;
  readonly #alone: UnaryHandler;
  readonly #together: UnaryHandler;
  #forming: Bundle | undefined;
  #waiting = 0;
  #isPlanned = false;

  constructor(ports: ThreadPorts) {
    this.#ports = ports;
    this.#standing = new Standing(ports.member.standing);
    this.#alone = unaryHandler(ports.core.table, PUT_PATH);
    this.#together = unaryHandler(ports.core.table, CoreMethod.PUTS);
  }

  put(call: UnaryCall, bytes: Uint8Array): void {
    const version = versionOf(call.metadata('client-api-version'));
    const isUsual = this.#waiting < WAITING_PUTS && this.#standing.access !== ASK_THE_CORE;
    if (version === undefined || !isUsual || !isPlain(bytes)) {
      this.send();
      return this.#alone(call, bytes);
    }
    const bundle = this.#bundleFor(call, version);
    bundle.calls.push(call);
    bundle.requests.push(bytes);
    bundle.bytes += bytes.length;
    this.#waiting++;
    if (bundle.calls.length === BUNDLE_PUTS_MAX || bundle.bytes >= BUNDLE_BYTES) this.send();
    if (!this.#isPlanned) this.#ports.scheduler.defer(this.#endTurn);
    this.#isPlanned = true;
  }

  /** Sends the puts that have come, so that no later write passes them. */
  send(): void {
    const bundle = this.#forming;
    if (bundle === undefined) return;
    this.#forming = undefined;
    const question = new LocalUnaryCall(bundle.first, (outcome) => this.#settle(bundle, outcome));
    this.#together(question, encodedPuts(bundle.requests));
  }

  readonly #endTurn = (): void => {
    this.#isPlanned = false;
    this.send();
    this.#ports.core.flush();
  };

  #bundleFor(call: UnaryCall, version: string): Bundle {
    const token = tokenOf(call);
    const name = certifiedName(call);
    const forming = this.#forming;
    if (forming?.version === version && forming.token === token && forming.name === name)
      return forming;
    this.send();
    this.#forming = { first: call, token, name, version, calls: [], requests: [], bytes: 0 };
    return this.#forming;
  }

  #settle({ first, calls, requests, version }: Bundle, outcome: Uint8Array | RpcFailure): void {
    this.#waiting -= calls.length;
    if (outcome instanceof Uint8Array && outcome.length === 0) {
      return calls.forEach((call, at) => this.#alone(call, requests[at] as Uint8Array));
    }
    this.#ports.requests.add('unary', version, calls.length);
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

/** Whether a put passes all checks that need no state, and is answered by a header alone. */
function isPlain(bytes: Uint8Array): boolean {
  if (bytes.length > BUNDLE_BYTES) return false;
  const request = decoded(PutRequest, bytes, 'unary');
  if (request instanceof RpcError || request.prevKv) return false;
  return checkPutRequest(request) === undefined && !isReserved(request.key);
}
