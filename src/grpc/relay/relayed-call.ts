/**
 * Forwarded calls as their handlers on the main thread see them. They implement the interfaces of
 * `../call.ts` by writing records to the connection thread, which owns the HTTP/2 stream.
 */
import { assert } from '../../base/assert.ts';
import { copyBytes, writeU32Be } from '../../base/bytes.ts';
import { type Chunks, lengthOf, type MaybeChunked } from '../../base/chunks.ts';
import { jsonBytes } from '../../base/json-bytes.ts';
import type { Clock } from '../../base/ports/clock.ts';
import { PAGE_BYTES, responsePages } from '../../base/response-pages.ts';
import { utf8Bytes } from '../../base/utf8.ts';
import type { BidiCall, ServerStreamCall, UnaryCall } from '../call.ts';
import type { MessageBatch } from '../message-batch.ts';
import { INTERNAL_FAILURE, type RpcFailure } from '../status.ts';
import {
  type BatchWriter,
  CREDIT_SHARE,
  MESSAGE_WEIGHT,
  REQUEST_WINDOW_BYTES,
  RESPONSE_WINDOW_BYTES,
  Relayed,
  type RelayedKind,
} from './batch.ts';
import type { RelayedCaller } from './caller-slots.ts';
import type { SharedMessages } from './shared-messages.ts';

/** A shorter response is copied into its batch, which costs less than to transfer and return a page. */
export const ATTACHED_BYTES_MIN: number = 2 * PAGE_BYTES;

function isWorthAttaching(body: Chunks): boolean {
  return lengthOf(body) >= ATTACHED_BYTES_MIN;
}

/** Scratch space for the body of a SHARED record; `BatchWriter.write` copies it. */
const offsetBytes = new Uint8Array(4);

/** The state shared by all calls that one connection thread forwards. */
export interface RelayScope {
  readonly out: BatchWriter;
  readonly clock: Clock;
  /** The shared-memory ring buffer for large messages. All connection threads use the same one. */
  readonly shared: SharedMessages;
  /** The relayed metadata keys, in the order of `RelayedCaller.values`. */
  readonly metadata: readonly string[];
  /** The open calls, by call ID. */
  readonly calls: (RelayedCall | undefined)[];
  /**
   * The message of the last MESSAGE or SHARED record, which AGAIN repeats. It must mirror
   * `CallForwarder`'s last message, or be undefined; otherwise a client gets another call's
   * message.
   */
  lastMessage: MaybeChunked | undefined;
  readonly onHandlerError: (error: unknown, path: string) => void;
}

/**
 * A unary call. The first of `reply`, `end` and `fail` completes it, and no record may be written
 * for it afterwards: the connection thread reuses the call ID as soon as it sees the completion.
 */
export class RelayedCall implements UnaryCall {
  /**
   * The call's deadline on the monotonic clock. The main thread sets no timer for it: the
   * connection thread enforces the deadline, and sends CANCEL.
   */
  deadlineMs: number = Infinity;
  cancelled = false;
  protected readonly scope: RelayScope;
  protected readonly id: number;
  protected isOpen = true;
  readonly #caller: RelayedCaller;
  readonly #path: string;
  #user: string | undefined = undefined;
  #reads: UnaryCall['reads'] = undefined;
  #changedKeys = false;
  #cancelListener: (() => void) | undefined = undefined;
  #endListener: (() => void) | undefined = undefined;
  #afterPart: ((isOpen: boolean) => void) | undefined = undefined;

  constructor(scope: RelayScope, id: number, caller: RelayedCaller, path: string) {
    this.scope = scope;
    this.id = id;
    this.#caller = caller;
    this.#path = path;
  }

  get timeoutMs(): number | undefined {
    if (this.deadlineMs === Infinity) return undefined;
    return Math.max(0, this.deadlineMs - this.scope.clock.monotonicMs());
  }

  get peer(): string {
    return this.#caller.peer;
  }

  get connection(): string {
    return this.#caller.connection;
  }

  get clientCommonName(): string | undefined {
    return this.#caller.clientCommonName;
  }

  get joinsParts(): boolean {
    return this.#caller.joinsParts === true;
  }

  get user(): string | undefined {
    return this.#user;
  }

  /** Also sends the name to the connection thread, which writes the call's request log entry. */
  set user(name: string | undefined) {
    if (name === undefined || name === this.#user) return;
    this.#user = name;
    if (this.isOpen) this.scope.out.write(Relayed.USER, this.id, 0, utf8Bytes(name));
  }

  get reads(): UnaryCall['reads'] {
    return this.#reads;
  }

  set reads(kind: UnaryCall['reads']) {
    this.#reads = kind;
    if (this.isOpen) this.scope.out.write(Relayed.READS, this.id, kind === 'range' ? 0 : 1);
  }

  get changedKeys(): boolean {
    return this.#changedKeys;
  }

  set changedKeys(changed: boolean) {
    this.#changedKeys = changed;
    if (changed && this.isOpen) this.scope.out.write(Relayed.CHANGED, this.id);
  }

  metadata(name: string): string | undefined {
    const at = this.scope.metadata.indexOf(name);
    assert(at >= 0, 'a handler must read only metadata that is relayed');
    return this.#caller.values[at] ?? undefined;
  }

  onCancel(listener: () => void): void {
    if (this.cancelled) listener();
    else this.#cancelListener = listener;
  }

  onEnd(listener: () => void): void {
    if (this.isOpen) this.#endListener = listener;
    else listener();
  }

  reply(response: MaybeChunked): void {
    if (!this.isOpen) return;
    if (response instanceof Uint8Array) this.scope.out.write(Relayed.REPLY, this.id, 0, response);
    else if (isWorthAttaching(response)) this.scope.out.attach(Relayed.REPLY, this.id, response);
    else this.writeCopy(Relayed.REPLY, response);
    this.#close();
  }

  /** Copies `body` into a record, and frees its pages. */
  protected writeCopy(kind: RelayedKind, body: Chunks): void {
    this.scope.out.writeChunks(kind, this.id, 0, body);
    for (const chunk of body) responsePages.release(chunk);
  }

  sendPart(part: MaybeChunked): Promise<boolean> {
    if (!this.isOpen) return Promise.resolve(false);
    if (part instanceof Uint8Array) this.scope.out.write(Relayed.PART, this.id, 0, part);
    else this.scope.out.attach(Relayed.PART, this.id, part);
    return new Promise((resolve) => (this.#afterPart = resolve));
  }

  /** Handles PART: the client is ready for the next part. */
  handlePart(): void {
    this.#afterPart?.(true);
  }

  end(): void {
    if (!this.isOpen) return;
    this.scope.out.write(Relayed.END, this.id);
    this.#close();
  }

  fail({ code, message }: RpcFailure): void {
    if (!this.isOpen) return;
    this.scope.out.write(Relayed.FAIL, this.id, 0, jsonBytes({ code, message }));
    this.#close();
  }

  abort(failure: RpcFailure): void {
    if (!this.isOpen) return;
    this.cancelled = true;
    this.fail(failure);
  }

  /** Handles CANCEL, or the exit of the connection thread. END lets the thread free the call ID. */
  handleCancel(): void {
    this.cancelled = true;
    this.end();
  }

  handleError(error: unknown): void {
    this.abort(INTERNAL_FAILURE);
    this.scope.onHandlerError(error, this.#path);
  }

  #close(): void {
    this.isOpen = false;
    this.scope.calls[this.id] = undefined;
    this.#afterPart?.(false);
    this.notify(this.#endListener);
    if (this.cancelled) this.notify(this.#cancelListener);
  }

  /** Runs one of the handler's listeners; an exception fails the call. */
  protected notify(listener: (() => void) | undefined): void {
    try {
      listener?.();
    } catch (error) {
      this.handleError(error);
    }
  }
}

/**
 * A server-streaming or bidi call, with flow control in both directions. `send` returns false once
 * {@link RESPONSE_WINDOW_BYTES} are in flight, and the drain listener runs when a CREDIT reopens
 * the window. The client's messages are credited only when the handler receives them, so `pause`
 * propagates backpressure to the client.
 */
export class RelayedStream extends RelayedCall implements BidiCall, ServerStreamCall {
  /** Messages that the handler has not received yet; undefined stands for HALF_CLOSE. */
  readonly #inbox: (Uint8Array | undefined)[] = [];
  /** Bytes of the response window in use: sent messages for which no CREDIT has arrived yet. */
  #inFlight = 0;
  /** Flow-control credit not yet returned for client messages that the handler has received. */
  #creditOwed = 0;
  /** Whether `send` has returned false, and the window has not reopened since. */
  #isBlocked = false;
  #isPaused = false;
  /** Whether the handler has run. Messages can arrive earlier, while the call is queued. */
  #isStarted = false;
  /** Keeps `#deliver` from being re-entered when a listener calls `resume`. */
  #isDelivering = false;
  #drainListener: (() => void) | undefined = undefined;
  #messageListener: ((message: Uint8Array) => void) | undefined = undefined;
  #halfCloseListener: (() => void) | undefined = undefined;

  send(message: MaybeChunked): boolean {
    return this.#send(message, 0);
  }

  sendMany({ frames, count }: MessageBatch): boolean {
    return this.#send(frames, count);
  }

  #send(message: MaybeChunked, messageCount: number): boolean {
    if (!this.isOpen) return true;
    const { scope, id } = this;
    // Watchers of the same events are sent the same object in succession; relay its bytes once.
    if (message === scope.lastMessage) scope.out.write(Relayed.AGAIN, id);
    else this.#sendNew(message, messageCount);
    return this.#consumeWindow(lengthOf(message));
  }

  #sendNew(message: MaybeChunked, messageCount: number): void {
    const { scope, id } = this;
    scope.lastMessage = message;
    if (!(message instanceof Uint8Array))
      return scope.out.writeInSlices(Relayed.MESSAGE, id, message);
    const offset = scope.shared.offer(message);
    if (offset === undefined) return scope.out.write(Relayed.MESSAGE, id, messageCount, message);
    writeU32Be(offsetBytes, 0, offset);
    scope.out.write(Relayed.SHARED, id, messageCount, offsetBytes);
  }

  sendChunks(chunks: readonly Uint8Array[]): boolean {
    if (!this.isOpen) return true;
    const bytes = lengthOf(chunks);
    if (isWorthAttaching(chunks)) this.scope.out.attach(Relayed.CHUNKS, this.id, chunks);
    else this.writeCopy(Relayed.MESSAGE, chunks);
    // MESSAGE replaces the connection thread's last message, so AGAIN cannot repeat the old one.
    this.scope.lastMessage = undefined;
    return this.#consumeWindow(bytes);
  }

  onDrain(listener: () => void): void {
    this.#drainListener = listener;
  }

  onMessage(listener: (message: Uint8Array) => void): void {
    this.#messageListener = listener;
  }

  onHalfClose(listener: () => void): void {
    this.#halfCloseListener = listener;
  }

  pause(): void {
    this.#isPaused = true;
  }

  resume(): void {
    this.#isPaused = false;
    this.#deliver();
  }

  /** Call once the handler has registered its listeners. */
  startDelivery(): void {
    this.#isStarted = true;
    this.#deliver();
  }

  /** Handles a MESSAGE of the client, or HALF_CLOSE if `message` is undefined. */
  handleMessage(message: Uint8Array | undefined): void {
    // Copied, because a view would keep the whole batch in memory while the message is retained.
    this.#inbox.push(message && copyBytes(message));
    this.#deliver();
  }

  /** Handles CREDIT. A negative `weight` closes the window: the client is applying backpressure. */
  handleCredit(weight: number): void {
    this.#inFlight -= weight;
    if (!this.#isBlocked || this.#inFlight >= RESPONSE_WINDOW_BYTES) return;
    this.#isBlocked = false;
    this.notify(this.#drainListener);
  }

  /** Charges a sent message to the window; returns false if the sender must wait for drain. */
  #consumeWindow(bytes: number): boolean {
    this.#inFlight += MESSAGE_WEIGHT + bytes;
    this.#isBlocked = this.#inFlight >= RESPONSE_WINDOW_BYTES;
    return !this.#isBlocked;
  }

  #deliver(): void {
    if (this.#isDelivering || !this.#isStarted) return;
    this.#isDelivering = true;
    while (this.isOpen && !this.#isPaused && this.#inbox.length > 0) {
      const message = this.#inbox.shift();
      if (message === undefined) this.notify(this.#halfCloseListener);
      else {
        this.#creditOwed += MESSAGE_WEIGHT + message.length;
        this.notify(() => this.#messageListener?.(message));
      }
    }
    this.#isDelivering = false;
    if (!this.isOpen || this.#creditOwed < CREDIT_SHARE * REQUEST_WINDOW_BYTES) return;
    this.scope.out.write(Relayed.CREDIT, this.id, this.#creditOwed);
    this.#creditOwed = 0;
  }
}
