/** Calls from a connection thread, as their handlers on the main thread see them. */
import { assert } from '../../base/assert.ts';
import { copyBytes, writeU32Be } from '../../base/bytes.ts';
import { jsonBytes } from '../../base/json-bytes.ts';
import type { Clock } from '../../base/ports/clock.ts';
import { utf8Bytes } from '../../base/utf8.ts';
import type { BidiCall, ServerStreamCall, UnaryCall } from '../call.ts';
import type { MessageBatch } from '../message-batch.ts';
import { INTERNAL_FAILURE, type RpcFailure } from '../status.ts';
import {
  ANSWER_WINDOW_BYTES,
  type BatchWriter,
  CREDIT_SHARE,
  lengthOf,
  MESSAGE_WEIGHT,
  REQUEST_WINDOW_BYTES,
  Relayed,
} from './batch.ts';
import type { RelayedCaller } from './caller-slots.ts';
import type { SharedMessages } from './shared-messages.ts';

const placeBytes = new Uint8Array(4);

/** Shared by all calls that come from one thread. */
export interface RelayScope {
  readonly out: BatchWriter;
  readonly clock: Clock;
  /** One for the relays of all threads. */
  readonly shared: SharedMessages;
  readonly metadata: readonly string[];
  /** The open calls, by id. */
  readonly calls: (RelayedCall | undefined)[];
  /** The body of the last MESSAGE or SHARED, which AGAIN repeats. */
  lastMessage: Uint8Array | undefined;
  readonly onHandlerError: (error: unknown, path: string) => void;
}

export class RelayedCall implements UnaryCall {
  /** On the monotonic clock. The connection thread has the timer, and sends CANCEL when it fires. */
  deadlineMs: number = Infinity;
  cancelled = false;
  protected readonly scope: RelayScope;
  protected readonly id: number;
  protected isOpen = true;
  readonly #caller: RelayedCaller;
  readonly #path: string;
  #user: string | undefined = undefined;
  #reads: UnaryCall['reads'] = undefined;
  #cancelListener: (() => void) | undefined = undefined;
  #endListener: (() => void) | undefined = undefined;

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

  get clientCommonName(): string | undefined {
    return this.#caller.clientCommonName;
  }

  get user(): string | undefined {
    return this.#user;
  }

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

  metadata(name: string): string | undefined {
    const at = this.scope.metadata.indexOf(name);
    assert(at >= 0, 'handlers ask for metadata that is relayed');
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

  reply(response: Uint8Array | readonly Uint8Array[]): void {
    if (!this.isOpen) return;
    const { out } = this.scope;
    if (response instanceof Uint8Array) out.write(Relayed.REPLY, this.id, 0, response);
    else out.writePieces(Relayed.REPLY, this.id, 0, response);
    this.#close();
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

  /** Handles CANCEL, or the exit of the connection thread. */
  lost(): void {
    this.cancelled = true;
    this.end();
  }

  /** To be called when an exception escaped the handler or one of its listeners. */
  caught(error: unknown): void {
    this.fail(INTERNAL_FAILURE);
    this.scope.onHandlerError(error, this.#path);
  }

  #close(): void {
    this.isOpen = false;
    this.scope.calls[this.id] = undefined;
    this.notify(this.#endListener);
    if (this.cancelled) this.notify(this.#cancelListener);
  }

  /** Runs one of the handler's listeners; an exception fails the call. */
  protected notify(listener: (() => void) | undefined): void {
    try {
      listener?.();
    } catch (error) {
      this.caught(error);
    }
  }
}

export class RelayedStream extends RelayedCall implements BidiCall, ServerStreamCall {
  /** Messages that the handler has not received yet; undefined stands for HALF_CLOSE. */
  readonly #inbox: (Uint8Array | undefined)[] = [];
  /** Weight of sent messages for which no CREDIT has arrived. */
  #unconfirmed = 0;
  /** Weight of the client's messages for which no CREDIT was sent. */
  #owed = 0;
  /** Whether `send` has returned false, and the window has not reopened since. */
  #isBlocked = false;
  #isPaused = false;
  #isDelivering = false;
  #drainListener: (() => void) | undefined = undefined;
  #messageListener: ((message: Uint8Array) => void) | undefined = undefined;
  #halfCloseListener: (() => void) | undefined = undefined;

  send(message: Uint8Array): boolean {
    return this.#send(message, 0);
  }

  sendMany({ frames, count }: MessageBatch): boolean {
    return this.#send(frames, count);
  }

  #send(message: Uint8Array, runLength: number): boolean {
    if (!this.isOpen) return true;
    const { scope, id } = this;
    // Watchers of one key get the same bytes: they are sent once per thread.
    if (message === scope.lastMessage) scope.out.write(Relayed.AGAIN, id);
    else this.#sendNew(message, runLength);
    return this.#sent(message.length);
  }

  #sendNew(message: Uint8Array, runLength: number): void {
    const { scope, id } = this;
    scope.lastMessage = message;
    const place = scope.shared.offer(message);
    if (place === undefined) return scope.out.write(Relayed.MESSAGE, id, runLength, message);
    writeU32Be(placeBytes, 0, place);
    scope.out.write(Relayed.SHARED, id, runLength, placeBytes);
  }

  sendPieces(pieces: readonly Uint8Array[]): boolean {
    if (!this.isOpen) return true;
    this.scope.out.writePieces(Relayed.MESSAGE, this.id, 0, pieces);
    this.scope.lastMessage = undefined;
    return this.#sent(lengthOf(pieces));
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

  /** Handles a MESSAGE of the client, or HALF_CLOSE if `message` is undefined. */
  take(message: Uint8Array | undefined): void {
    this.#inbox.push(message && copyBytes(message));
    this.#deliver();
  }

  /** Handles CREDIT, which widens or shrinks the window. */
  credited(weight: number): void {
    this.#unconfirmed -= weight;
    if (!this.#isBlocked || this.#unconfirmed >= ANSWER_WINDOW_BYTES) return;
    this.#isBlocked = false;
    this.notify(this.#drainListener);
  }

  #sent(bytes: number): boolean {
    this.#unconfirmed += MESSAGE_WEIGHT + bytes;
    this.#isBlocked = this.#unconfirmed >= ANSWER_WINDOW_BYTES;
    return !this.#isBlocked;
  }

  #deliver(): void {
    if (this.#isDelivering) return;
    this.#isDelivering = true;
    while (this.isOpen && !this.#isPaused && this.#inbox.length > 0) {
      const message = this.#inbox.shift();
      if (message === undefined) this.notify(this.#halfCloseListener);
      else {
        this.#owed += MESSAGE_WEIGHT + message.length;
        this.notify(() => this.#messageListener?.(message));
      }
    }
    this.#isDelivering = false;
    if (!this.isOpen || this.#owed < CREDIT_SHARE * REQUEST_WINDOW_BYTES) return;
    this.scope.out.write(Relayed.CREDIT, this.id, this.#owed);
    this.#owed = 0;
  }
}
