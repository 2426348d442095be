/** The base class of all call kinds: completion, and sending the response. */

import { concatBytes, copyBytes, readU32Be } from '../base/bytes.ts';
import { ChunkCutter, lengthOf, type MaybeChunked } from '../base/chunks.ts';
import { ErrorCode, type Http2Stream, type RequestField } from '../http2/index.ts';
import type { Call } from './call.ts';
import type { Expiring } from './deadlines.ts';
import type { EndedCall } from './ended-calls.ts';
import { type MessageBatch, messagesOf } from './message-batch.ts';
import { framedMessage, messagePrefix, PREFIX_BYTES } from './message-prefix.ts';
import { failureTrailers, OK_TRAILERS, type ResponseFormat } from './response-format.ts';
import type { CallOrigin, MethodScope } from './server-scope.ts';
import { INTERNAL_FAILURE, type RpcFailure, StatusCode } from './status.ts';

/** The part of an HTTP/2 stream that calls use. */
export type GrpcStream = Pick<
  Http2Stream,
  | 'messageBytesMax'
  | 'sendHeaders'
  | 'send'
  | 'allowBursts'
  | 'sendChunks'
  | 'sendMessage'
  | 'respond'
  | 'endWithTrailers'
  | 'reset'
  | 'credit'
  | 'expect'
> &
  Pick<Call, 'joinsParts'>;

/** A request to a method, without its messages. */
export interface CallRequest {
  readonly stream: GrpcStream;
  readonly fields: readonly RequestField[];
  readonly from: CallOrigin;
  readonly format: ResponseFormat;
  readonly timeoutMs: number | undefined;
}

/**
 * A longer message is sent uncompressed, which gRPC allows for any message. Compressing it would
 * block the thread, and with it the heartbeats.
 */
export const GZIP_BYTES_MAX: number = 2 * 1024 * 1024;

/** The start of a response in parts that is kept for the request log, which reads its header. */
const RECORDED_BYTES = 128;

const TIMED_OUT: RpcFailure = { code: 'DeadlineExceeded', message: 'context deadline exceeded' };
const CANCELLED: RpcFailure = { code: 'Canceled', message: 'context canceled' };

export abstract class ServedCall implements Call, Expiring, EndedCall {
  deadlineMs: number = Number.POSITIVE_INFINITY;
  deadlineSlot = -1;
  deadlineNext: Expiring | undefined = undefined;
  deadlinePrevious: Expiring | undefined = undefined;
  user: string | undefined = undefined;
  reads: 'range' | 'txn' | undefined = undefined;
  changedKeys = false;
  startMs = 0;
  request: Uint8Array | undefined = undefined;
  failure: RpcFailure | undefined = undefined;
  spooledBytes: number | undefined = undefined;
  readyMs: number | undefined = undefined;
  protected readonly scope: MethodScope;
  readonly #request: CallRequest;
  #response: MaybeChunked | undefined = undefined;
  #state: 'open' | 'ended' | 'cancelled' = 'open';
  /** Whether the call was counted as started. A call with an unreadable request never is. */
  #isStarted = false;
  #areHeadersSent = false;
  /** Whether `send` has returned false, and the stream has not drained since. */
  #isBlocked = false;
  #cancelListener: (() => void) | undefined = undefined;
  #endListener: (() => void) | undefined = undefined;
  /** Bytes that `sendPart` has yet to send of its message. */
  #partBytesLeft = 0;
  #afterPart: ((isOpen: boolean) => void) | undefined = undefined;
  /** How long earlier parts have waited for the client, and since when the last one does. */
  #partsWaitedMs = 0;
  #partWaitsSinceMs: number | undefined = undefined;

  constructor(scope: MethodScope, request: CallRequest) {
    this.scope = scope;
    this.#request = request;
    const { timeoutMs } = request;
    if (timeoutMs !== undefined) scope.server.deadlines.add(this, timeoutMs);
  }

  get response(): readonly Uint8Array[] | undefined {
    return this.#response instanceof Uint8Array ? [this.#response] : this.#response;
  }

  metadata(name: string): string | undefined {
    if (name.endsWith('-bin')) return undefined;
    for (const field of this.#request.fields) if (field.name === name) return field.value;
    return undefined;
  }

  get timeoutMs(): number | undefined {
    if (this.deadlineMs === Number.POSITIVE_INFINITY) return undefined;
    return Math.max(0, this.deadlineMs - this.scope.server.clock.monotonicMs());
  }

  get path(): string {
    return this.scope.path;
  }

  get kind(): EndedCall['kind'] {
    return this.scope.kind;
  }

  get connection(): string | undefined {
    return this.#request.from.meter?.id;
  }

  get peer(): string {
    return this.#request.from.peer;
  }

  get clientCommonName(): string | undefined {
    return this.#request.from.clientCommonName;
  }

  get via(): Call['via'] {
    return this.#request.from.via;
  }

  get joinsParts(): boolean {
    return this.#request.stream.joinsParts === true;
  }

  get open(): boolean {
    return this.#state === 'open';
  }

  get cancelled(): boolean {
    return this.#state === 'cancelled';
  }

  onCancel(listener: () => void): void {
    if (this.cancelled) listener();
    else this.#cancelListener = listener;
  }

  onEnd(listener: () => void): void {
    if (this.open) this.#endListener = listener;
    else listener();
  }

  fail(failure: RpcFailure): void {
    if (!this.#tryComplete(failure)) return;
    this.#sendFailure(failure);
    this.notify(this.#endListener);
  }

  abort(failure: RpcFailure): void {
    if (!this.#tryComplete(failure)) return;
    this.#sendFailure(failure);
    this.#becomeCancelled();
  }

  sendPart(part: MaybeChunked): Promise<boolean> {
    if (!this.open) return Promise.resolve(false);
    const isBuilt = !(part instanceof Uint8Array);
    const isFirst = this.#partBytesLeft === 0;
    if (isFirst) this.#beginParts([part].flat());
    const nowMs = this.scope.server.clock.monotonicMs();
    if (this.kind === 'unary' && (isFirst || isBuilt))
      this.readyMs = (this.#partWaitsSinceMs ?? nowMs) - this.#partsWaitedMs;
    this.#partBytesLeft -= lengthOf(part);
    this.#isBlocked = !(isBuilt ? this.#sendPages(part) : this.#request.stream.send(part));
    const isLast = this.#partBytesLeft === 0 && this.kind === 'unary';
    if (!this.#isBlocked || isLast) return Promise.resolve(true);
    this.#partWaitsSinceMs = nowMs;
    return new Promise((resolve) => (this.#afterPart = resolve));
  }

  #beginParts(chunks: readonly Uint8Array[]): void {
    const start = concatBytes(new ChunkCutter(chunks).take(RECORDED_BYTES));
    const bytes = readU32Be(start, 1);
    this.#beginMessage(bytes);
    this.#partBytesLeft = PREFIX_BYTES + bytes;
    if (this.kind !== 'unary') return;
    this.#response = copyBytes(start.subarray(PREFIX_BYTES));
    this.spooledBytes = bytes;
  }

  end(): void {
    this.finish();
  }

  /** Handles the stream's drain event. */
  handleDrain(): void {
    this.unblock();
  }

  onDeadline(): void {
    if (!this.#tryComplete(TIMED_OUT)) return;
    // The status would be queued after data that the client is not reading, so reset instead.
    if (this.#isBlocked) this.#request.stream.reset(ErrorCode.CANCEL);
    else this.#sendFailure(TIMED_OUT);
    this.#becomeCancelled();
  }

  /** Handles a client that has disconnected or cancelled the call. */
  handleCancel(): void {
    if (this.#tryComplete(CANCELLED)) this.#becomeCancelled();
  }

  /** Counts the call as started. Only started calls appear in the metrics and the request log. */
  markStarted(): void {
    const { counters, server } = this.scope;
    counters.started++;
    this.#request.from.meter?.started(this.scope.path, this);
    this.#isStarted = true;
    this.startMs = server.ended.turnMs;
  }

  /** Counts a message from the client. */
  countReceived(message: Uint8Array): void {
    this.scope.counters.receivedMessages++;
    this.scope.server.counters.receivedBytes += message.length;
    this.#request.from.meter?.moved(message.length, undefined);
  }

  handleError(error: unknown): void {
    this.abort(INTERNAL_FAILURE);
    this.scope.server.onHandlerError(error, this.scope.path);
  }

  protected sendMessage(message: Uint8Array): boolean {
    const { stream, format } = this.#request;
    const { server } = this.scope;
    this.#beginMessage(message.length);
    const isWritable =
      format.isGzip && message.length > 0 && message.length <= GZIP_BYTES_MAX
        ? stream.send(framedMessage(1, server.gzip.compress(message)))
        : stream.sendMessage(message);
    this.#isBlocked = !isWritable;
    return isWritable;
  }

  protected sendMessageChunks(chunks: readonly Uint8Array[]): boolean {
    const { format } = this.#request;
    const bytes = lengthOf(chunks);
    if (format.isGzip && bytes <= GZIP_BYTES_MAX) return this.sendMessage(concatBytes(chunks));
    this.#beginMessage(bytes);
    this.#isBlocked = !this.#sendPages([messagePrefix(0, bytes), ...chunks]);
    return !this.#isBlocked;
  }

  #sendPages(chunks: readonly Uint8Array[]): boolean {
    // The messages of a watch may be shared with other streams.
    const onSent = this.kind === 'bidi' ? undefined : this.scope.server.ended.releasePage;
    return this.#request.stream.sendChunks(chunks, onSent);
  }

  protected sendMessageBatch(batch: MessageBatch): boolean {
    const { stream, format } = this.#request;
    if (format.isGzip) {
      for (const message of messagesOf(batch)) this.sendMessage(message);
    } else {
      this.#beginMessage(batch.frames.length - batch.count * PREFIX_BYTES, batch.count);
      this.#isBlocked = !stream.send(batch.frames);
    }
    return !this.#isBlocked;
  }

  /** Counts messages, and sends the headers before the first one. */
  #beginMessage(bytes: number, count = 1): void {
    this.#countSent(bytes, count);
    if (this.#areHeadersSent) return;
    this.#areHeadersSent = true;
    this.#request.stream.sendHeaders(this.#request.format.headers);
  }

  #countSent(bytes: number, count = 1): void {
    this.scope.counters.sentMessages += count;
    this.scope.server.counters.sentBytes += bytes;
    this.#request.from.meter?.moved(bytes, this.user);
  }

  /** Completes the call with status OK, after sending the message `last`, if there is one. */
  protected finish(last?: MaybeChunked): void {
    if (last !== undefined && this.open) this.#response = last;
    if (!this.#tryComplete(undefined)) return;
    const { stream, format } = this.#request;
    if (last instanceof Uint8Array && !this.#areHeadersSent && !format.isGzip) {
      this.#countSent(last.length);
      stream.respond(format.headers, last, OK_TRAILERS);
    } else {
      if (last instanceof Uint8Array) this.sendMessage(last);
      else if (last !== undefined) this.sendMessageChunks(last);
      stream.endWithTrailers(this.#areHeadersSent ? OK_TRAILERS : format.okTrailersOnly);
    }
    this.notify(this.#endListener);
  }

  /** Clears the backpressure state, and returns whether the call was blocked. */
  protected unblock(): boolean {
    const wasBlocked = this.#isBlocked;
    this.#isBlocked = false;
    if (this.#partWaitsSinceMs !== undefined)
      this.#partsWaitedMs += this.scope.server.clock.monotonicMs() - this.#partWaitsSinceMs;
    this.#partWaitsSinceMs = undefined;
    this.#afterPart?.(true);
    return wasBlocked;
  }

  /** Marks the call as completed. Returns false if it had already completed. */
  #tryComplete(failure: RpcFailure | undefined): boolean {
    if (this.#state !== 'open') return false;
    this.#state = 'ended';
    this.failure = failure;
    this.#afterPart?.(false);
    const { counters, server } = this.scope;
    server.deadlines.remove(this);
    if (!this.#isStarted) return true;
    // Cancelling is how a client ends a stream.
    if (failure !== undefined && (failure !== CANCELLED || this.kind === 'unary'))
      this.#request.from.meter?.failed(this.user);
    const number = StatusCode[failure?.code ?? 'OK'];
    counters.ended[number] = (counters.ended[number] as number) + 1;
    counters.handling?.observe(
      ((this.readyMs ?? server.clock.monotonicMs()) - this.startMs) / 1000,
    );
    server.ended.add(this);
    return true;
  }

  #becomeCancelled(): void {
    this.#state = 'cancelled';
    this.notify(this.#endListener);
    this.notify(this.#cancelListener);
  }

  #sendFailure(failure: RpcFailure): void {
    const { stream, format } = this.#request;
    // grpc-go reports a status within a message as `Internal: unexpected EOF`, and does not retry.
    // It reports this reset as Unavailable, and any read may be repeated.
    const isCutRead = this.#partBytesLeft > 0 && this.reads !== undefined && !this.joinsParts;
    if (isCutRead && failure.code === 'Unavailable') return stream.reset(ErrorCode.REFUSED_STREAM);
    stream.endWithTrailers(
      this.#areHeadersSent ? failureTrailers(failure) : format.failureTrailersOnly(failure),
    );
  }

  /** Runs one of the handler's listeners; an exception fails the call. */
  protected notify(listener: (() => void) | undefined): void {
    if (listener === undefined) return;
    try {
      listener();
    } catch (error) {
      this.handleError(error);
    }
  }
}
