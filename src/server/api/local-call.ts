/** Calls that the server makes to its own services, as a part of a client's call. */
import { joined, type MaybeChunked } from '../../base/chunks.ts';
import { type Call, RpcError, type RpcFailure, type UnaryCall } from '../../grpc/index.ts';
import { isCallOver } from '../member/node/local-proposals.ts';
import { mappedFailures } from './rpc-errors.ts';

/** A call of the server to itself: a handler sees the client's token and name, but no deadline. */
export abstract class LocalCall implements Call {
  readonly timeoutMs: number | undefined = undefined;
  readonly #caller: Call;
  #cancelListener: (() => void) | undefined;
  #isOver = false;
  cancelled = false;
  reads: 'range' | 'txn' | undefined;

  constructor(caller: Call) {
    this.#caller = caller;
  }

  /** Also for the cleanup of a cancelled Lock: repeated late, it could delete a newer call's key. */
  get isAbandoned(): boolean {
    return isCallOver(this.#caller);
  }

  get origin(): object | undefined {
    return this.#caller.origin;
  }

  get peer(): string {
    return this.#caller.peer;
  }

  get clientCommonName(): string | undefined {
    return this.#caller.clientCommonName;
  }

  get user(): string | undefined {
    return this.#caller.user;
  }

  set user(name: string | undefined) {
    this.#caller.user = name;
  }

  metadata(name: string): string | undefined {
    return this.#caller.metadata(name);
  }

  onCancel(listener: () => void): void {
    this.#cancelListener = listener;
  }

  /** Does nothing: the outer call is the one that is tracked. */
  onEnd(): void {}

  fail(failure: RpcFailure): void {
    if (this.leaveOpen()) this.failed(failure);
  }

  abort(failure: RpcFailure): void {
    if (!this.leaveOpen()) return;
    this.cancelled = true;
    this.failed(failure);
    this.#cancelListener?.();
  }

  protected abstract failed(failure: RpcFailure): void;

  protected get isOver(): boolean {
    return this.#isOver;
  }

  /** Ends the call; false if it had ended before. */
  protected leaveOpen(): boolean {
    if (this.#isOver) return false;
    this.#isOver = true;
    return true;
  }
}

export class LocalUnaryCall extends LocalCall implements UnaryCall {
  readonly #done: (outcome: Uint8Array | RpcFailure) => void;

  constructor(caller: Call, done: (outcome: Uint8Array | RpcFailure) => void) {
    super(caller);
    this.#done = done;
  }

  reply(response: MaybeChunked): void {
    if (!this.leaveOpen()) return;
    this.#done(joined(response));
  }

  protected override failed(failure: RpcFailure): void {
    this.#done(failure);
  }
}

/**
 * The error texts that etcd's Go client knows: all but those of Go's contexts and of the lessor.
 */
const KNOWN: ReadonlySet<string> = new Set(
  [...mappedFailures().values()]
    .map(({ message }) => message)
    .filter((message) => message.startsWith('etcdserver: ')),
);

/**
 * The error for the client when a call inside of its call has failed. In etcd, locks and elections
 * use the Go client, which turns the errors that it knows into its own; these reach the client as
 * Unknown.
 */
export function localError({ code, message }: RpcFailure): RpcError {
  return new RpcError(KNOWN.has(message) ? 'Unknown' : code, message);
}
