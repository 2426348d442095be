/** An in-process client of the Watch service, for locks and elections. */

import { defined } from '../../base/assert.ts';
import { copyBytes } from '../../base/bytes.ts';
import { joined, type MaybeChunked } from '../../base/chunks.ts';
import {
  type BidiCall,
  type Call,
  RpcError,
  type RpcFailure,
  type ServiceMethod,
} from '../../grpc/index.ts';
import { WatchCreateRequest, WatchRequest, WatchResponse } from '../../pb/index.ts';
import { LocalCall, localError } from './local-call.ts';
import { failureOf } from './rpc-errors.ts';
import { isOverLimit, limitFailure, READS_CANCEL_REASONS } from './watch-denial.ts';

/** Limit for buffered responses. At the limit, backpressure leaves further events in the store. */
export const LOCAL_RESPONSES_MAX = 8;

const CANCELED: RpcFailure = { code: 'Canceled', message: 'context canceled' };

/** The caller has lost its permission for a watch that it had. */
export class WatchRevoked extends RpcError {}

export class LocalWatch extends LocalCall implements BidiCall {
  readonly #responses: Uint8Array[] = [];
  #failure: RpcFailure | undefined;
  #wake: (() => void) | undefined;
  #messageListener: ((message: Uint8Array) => void) | undefined;
  #drainListener: (() => void) | undefined;
  #needsDrain = false;

  /** Opens a watch with the handler of the Watch service. */
  static open(
    method: ServiceMethod & { kind: 'bidi' },
    request: Partial<WatchCreateRequest>,
    caller: Call,
  ): LocalWatch {
    const watch = new LocalWatch(caller);
    method.handler(watch);
    const createRequest = WatchCreateRequest.create(request);
    const listener = defined(
      watch.#messageListener,
      'the Watch handler must have set a message listener',
    );
    listener(WatchRequest.encode(WatchRequest.create({ createRequest })));
    return watch;
  }

  /**
   * The next response with events. Rejects with an RpcError when the watch has ended or was closed.
   * Call it again only when the last promise has settled.
   */
  async next(): Promise<WatchResponse> {
    for (;;) {
      const bytes = this.#responses.shift();
      if (bytes === undefined) {
        await this.#waitForResponse();
        continue;
      }
      this.#emitDrain();
      const response = WatchResponse.decode(bytes);
      if (response.canceled && !response.created && response.cancelReason !== '')
        throw new WatchRevoked('FailedPrecondition', response.cancelReason);
      if (response.canceled) throw localError(cancellation(response));
      if (response.events.length > 0) return response;
    }
  }

  override metadata(name: string): string | undefined {
    return name === READS_CANCEL_REASONS ? 'true' : super.metadata(name);
  }

  /** Closes the watch; a pending `next` rejects. */
  close(): void {
    this.abort(CANCELED);
  }

  [Symbol.dispose](): void {
    this.close();
  }

  send(response: MaybeChunked): boolean {
    if (this.isOver) return true;
    this.#responses.push(copyBytes(joined(response)));
    this.#wake?.();
    this.#needsDrain = this.#responses.length >= LOCAL_RESPONSES_MAX;
    return !this.#needsDrain;
  }

  end(): void {
    this.fail(CANCELED);
  }

  onDrain(listener: () => void): void {
    this.#drainListener = listener;
  }

  onMessage(listener: (message: Uint8Array) => void): void {
    this.#messageListener = listener;
  }

  onHalfClose(): void {}

  /** Does nothing: the watch sends only one request, so there is nothing to pause. */
  pause(): void {}

  resume(): void {}

  protected override onFailure(failure: RpcFailure): void {
    this.#failure = failure;
    this.#wake?.();
  }

  async #waitForResponse(): Promise<void> {
    if (this.#failure !== undefined) throw localError(this.#failure);
    await new Promise<void>((resolve) => {
      this.#wake = resolve;
    });
    this.#wake = undefined;
  }

  #emitDrain(): void {
    if (!this.#needsDrain || this.isOver) return;
    this.#needsDrain = false;
    this.#drainListener?.();
  }
}

/** The error that etcd's Go client reports for a watch that the server has cancelled. */
function cancellation({ compactRevision, cancelReason }: WatchResponse): RpcFailure {
  if (compactRevision !== 0) return failureOf('MVCC_COMPACTED');
  if (isOverLimit(cancelReason)) return limitFailure(cancelReason);
  if (cancelReason !== '') return { code: 'FailedPrecondition', message: cancelReason };
  return failureOf('MVCC_FUTURE_REVISION');
}
