/**
 * Fake gRPC calls without a transport. They record a handler's output; the test plays the client.
 */

import { concatBytes } from '../../../src/base/bytes.ts';
import { joined, type MaybeChunked } from '../../../src/base/chunks.ts';
import type { BidiCall, RpcFailure, ServerStreamCall, UnaryCall } from '../../../src/grpc/index.ts';
import { type MessageBatch, messagesOf } from '../../../src/grpc/message-batch.ts';
import { framedMessage } from '../../../src/grpc/message-prefix.ts';
import { INTERNAL_FAILURE } from '../../../src/grpc/status.ts';
import { failTest } from '../contained-errors.ts';

class FakeCall {
  readonly timeoutMs: number | undefined = undefined;
  readonly peer: string = '127.0.0.1:1';
  readonly clientCommonName: string | undefined = undefined;
  user: string | undefined;
  reads: 'range' | 'txn' | undefined;
  cancelled = false;
  onError = failTest;
  failure: RpcFailure | undefined;
  /** Request headers. */
  readonly headers: Readonly<Record<string, string>>;
  #onCancel: (() => void) | undefined;
  #onEnd: (() => void) | undefined;

  constructor(headers: Readonly<Record<string, string>> = {}) {
    this.headers = headers;
  }

  metadata(name: string): string | undefined {
    return this.headers[name];
  }

  onCancel(listener: () => void): void {
    this.#onCancel = listener;
  }

  onEnd(listener: () => void): void {
    this.#onEnd = listener;
  }

  fail(failure: RpcFailure): void {
    if (this.isOver) return;
    this.failure = failure;
    this.over();
  }

  abort(failure: RpcFailure): void {
    if (this.isOver) return;
    this.fail(failure);
    this.cancelled = true;
    this.#onCancel?.();
  }

  handleError(error: unknown): void {
    this.abort(INTERNAL_FAILURE);
    this.onError(error);
  }

  /** Simulates cancellation by the client. */
  cancel(): void {
    if (this.isOver) return;
    this.cancelled = true;
    this.over();
    this.#onCancel?.();
  }

  /** To be called once, when the call has ended. */
  protected over(): void {
    this.#onEnd?.();
  }

  get isOver(): boolean {
    return this.cancelled || this.failure !== undefined;
  }
}

export class FakeUnaryCall extends FakeCall implements UnaryCall {
  response: Uint8Array | undefined;

  reply(response: MaybeChunked): void {
    if (this.isOver) return;
    this.response = joined(response);
    this.over();
  }

  override get isOver(): boolean {
    return super.isOver || this.response !== undefined;
  }
}

/** Delivers client messages synchronously, even inside `resume`, to expose reentrancy bugs. */
export class FakeBidiCall extends FakeCall implements BidiCall, ServerStreamCall {
  /** Responses that the client has not read yet; see {@link take}. */
  readonly sent: Uint8Array[] = [];
  /** `send` returns false (backpressure) once this many responses are unread. */
  sendMax = Infinity;
  isPaused = false;
  hasEnded = false;
  readonly #waiting: Uint8Array[] = [];
  #onMessage: ((message: Uint8Array) => void) | undefined;
  #onHalfClose: (() => void) | undefined;
  #onDrain: (() => void) | undefined;
  #isHalfClosed = false;
  #owesDrain = false;

  override get isOver(): boolean {
    return super.isOver || this.hasEnded;
  }

  /** The number of client messages that are queued because the handler has paused the stream. */
  get waiting(): number {
    return this.#waiting.length;
  }

  onMessage(listener: (message: Uint8Array) => void): void {
    this.#onMessage = listener;
  }

  onHalfClose(listener: () => void): void {
    this.#onHalfClose = listener;
  }

  onDrain(listener: () => void): void {
    this.#onDrain = listener;
  }

  pause(): void {
    this.isPaused = true;
  }

  resume(): void {
    this.isPaused = false;
    this.#deliver();
  }

  sendMany(run: MessageBatch): boolean {
    return [...messagesOf(run)].map((message) => this.send(message)).every(Boolean);
  }

  send(message: MaybeChunked): boolean {
    if (this.isOver) return true;
    this.sent.push(joined(message));
    const hasRoom = this.sent.length < this.sendMax;
    if (!hasRoom) this.#owesDrain = true;
    return hasRoom;
  }

  sendChunks(pieces: readonly Uint8Array[]): boolean {
    return this.send(concatBytes(pieces));
  }

  end(): void {
    if (this.isOver) return;
    this.hasEnded = true;
    this.over();
  }

  /** The client sends a message. */
  receive(message: Uint8Array): void {
    this.#waiting.push(message);
    this.#deliver();
  }

  /** The client has sent its last message. */
  halfClose(): void {
    this.#isHalfClosed = true;
    this.#deliver();
  }

  /** The client reads everything that was sent. */
  take(): Uint8Array[] {
    const taken = this.sent.splice(0);
    if (this.#owesDrain) {
      this.#owesDrain = false;
      if (!this.isOver) this.#onDrain?.();
    }
    return taken;
  }

  #deliver(): void {
    while (!this.isPaused && !this.isOver && this.#waiting.length > 0) {
      this.#onMessage?.(this.#waiting.shift() as Uint8Array);
    }
    if (!this.#isHalfClosed || this.#waiting.length > 0 || this.isOver) return;
    this.#isHalfClosed = false;
    this.#onHalfClose?.();
  }
}

export function runOf(messages: readonly Uint8Array[]): MessageBatch {
  const frames = concatBytes(messages.map((message) => framedMessage(0, message)));
  return { frames, count: messages.length };
}
