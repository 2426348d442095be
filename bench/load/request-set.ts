/** The requests of a load: encoded before the clock starts, or one by one as they are sent. */

import { writeU32Be } from '../http2/frame.ts';
import { framedMessage, MESSAGE_PREFIX_BYTES } from '../http2/message-reader.ts';
import type { OutgoingMessage } from '../http2/request-sender.ts';

/** Checks the answer `bytes[start, end)` to the request at `index`. Throws BENCH_ANSWER. */
export type CheckAnswer = (bytes: Uint8Array, start: number, end: number, index: number) => void;

/** What requests to one method have in common. */
export interface RequestKind {
  readonly path: string;
  /** True: each acknowledged request moves the store's revision by one. */
  readonly writes: boolean;
  /** True: a message on a stream that stays open; false: a call of its own. */
  readonly streaming: boolean;
  readonly check: CheckAnswer;
}

export interface Request {
  readonly kind: RequestKind;
  /** The encoded message, without prefix. */
  readonly body: Uint8Array;
}

/** What a loop sends: requests 0 to `length` - 1, cyclically. */
export interface RequestSource {
  readonly length: number;
  /**
   * Points `message` at the request, prefix included, and returns its kind. `dueAtMs` is the time,
   * by `performance.now()`, from which the request's latency is measured.
   */
  select(index: number, message: OutgoingMessage, dueAtMs: number): RequestKind;
}

/** An endless source that encodes each request when it is sent, so only those in flight take memory. */
export function generatedRequests(
  build: (index: number, dueAtMs: number) => Request,
): RequestSource {
  return {
    length: Number.POSITIVE_INFINITY,
    select(index, message, dueAtMs) {
      const { kind, body } = build(index, dueAtMs);
      message.bytes = framedMessage(body);
      message.start = 0;
      message.end = message.bytes.length;
      return kind;
    },
  };
}

/** Requests that are encoded in advance, in one slab. */
export class RequestSet implements RequestSource {
  readonly #kinds: readonly RequestKind[];
  #slab = new Uint8Array(1 << 16);
  /** Request i is `slab[starts[i], starts[i + 1])`. */
  readonly #starts: Float64Array;

  /** Builds requests 0 to `length` - 1. */
  constructor(length: number, build: (index: number) => Request) {
    const kinds: RequestKind[] = [];
    this.#starts = new Float64Array(length + 1);
    for (let index = 0; index < length; index++) {
      const { kind, body } = build(index);
      kinds.push(kind);
      this.#append(index, body);
    }
    this.#kinds = kinds;
  }

  get length(): number {
    return this.#kinds.length;
  }

  kind(index: number): RequestKind {
    return this.#kinds[index] as RequestKind;
  }

  select(index: number, message: OutgoingMessage): RequestKind {
    message.bytes = this.#slab;
    message.start = this.#starts[index] as number;
    message.end = this.#starts[index + 1] as number;
    return this.kind(index);
  }

  #append(index: number, body: Uint8Array): void {
    const start = this.#starts[index] as number;
    const end = start + MESSAGE_PREFIX_BYTES + body.length;
    if (end > this.#slab.length) {
      const larger = new Uint8Array(Math.max(end, this.#slab.length * 2));
      larger.set(this.#slab);
      this.#slab = larger;
    }
    writeU32Be(this.#slab, start + 1, body.length);
    this.#slab.set(body, start + MESSAGE_PREFIX_BYTES);
    this.#starts[index + 1] = end;
  }
}
