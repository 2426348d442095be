/** In-process calls that the server makes to its own services on behalf of a client's call. */
import { joined, type MaybeChunked } from '../../base/chunks.ts';
import { type Call, RpcError, type RpcFailure, type UnaryCall } from '../../grpc/index.ts';
import { isCallOver, type WriteCall } from '../runtime/writes/write.ts';
import { failureOf, mappedFailures } from './rpc-errors.ts';

/** The handler sees the metadata and certificate of the client's call, but no deadline. */
export abstract class LocalCall implements Call {
  readonly timeoutMs: number | undefined = undefined;
  readonly #caller: Call & WriteCall;
  #cancelListener: (() => void) | undefined;
  #isOver = false;
  cancelled = false;
  reads: 'range' | 'txn' | undefined;

  constructor(caller: Call) {
    this.#caller = caller;
  }

  /**
   * Prevents proposal retries once the client's call is over. That includes the cleanup of a
   * cancelled Lock, where a late retry could delete the key of a newer call.
   */
  get forbidsRetry(): boolean {
    return isCallOver(this.#caller) || this.#caller.forbidsRetry === true;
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
    if (this.markOver()) this.onFailure(failure);
  }

  abort(failure: RpcFailure): void {
    if (!this.markOver()) return;
    this.cancelled = true;
    this.onFailure(failure);
    this.#cancelListener?.();
  }

  handleError(error: unknown): void {
    this.#caller.handleError(error);
    this.abort(failureOf('SERVER_INTERNAL'));
  }

  protected abstract onFailure(failure: RpcFailure): void;

  protected get isOver(): boolean {
    return this.#isOver;
  }

  /** Marks the call as completed. Returns false if it already was. */
  protected markOver(): boolean {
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
    if (!this.markOver()) return;
    this.#done(joined(response));
  }

  protected override onFailure(failure: RpcFailure): void {
    this.#done(failure);
  }
}

/** The error texts that etcd's Go client recognizes: all except context and lessor errors. */
const GO_CLIENT_ERRORS: ReadonlySet<string> = new Set(
  [...mappedFailures().values()]
    .map(({ message }) => message)
    .filter((message) => message.startsWith('etcdserver: ')),
);

/**
 * Converts the failure of a local call into the error for the client. etcd builds locks and
 * elections on its Go client, which converts the errors that it recognizes into its own type, so
 * they reach the caller with the code Unknown.
 */
export function localError({ code, message }: RpcFailure): RpcError {
  return new RpcError(GO_CLIENT_ERRORS.has(message) ? 'Unknown' : code, message);
}
