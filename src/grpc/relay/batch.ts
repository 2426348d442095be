/**
 * The wire format between a connection thread and the main thread. A batch is a sequence of records;
 * a record is four 32-bit words (kind, call ID, argument, body length) and a body.
 */
import { EMPTY_BYTES } from '../../base/bytes.ts';
import type { Scheduler } from '../../base/ports/scheduler.ts';

export const Relayed = {
  /** To the main thread. Argument: a slot. Body: the caller that the slot stands for from now on. */
  CALLER: 0,
  /** To the main thread, directly before OPEN. Argument: milliseconds until the call's deadline. */
  TIMEOUT: 1,
  /** To the main thread. Argument: the caller's slot << 8 | the method. Body: the request. */
  OPEN: 2,
  /** To the main thread: the client has sent its last message. */
  HALF_CLOSE: 3,
  /** To the main thread, which responds with END unless it has already completed the call. */
  CANCEL: 4,
  /** Both ways. Body: a stream message, or as many framed messages as a nonzero argument says. */
  MESSAGE: 5,
  /** Both ways. Argument: weight added to the flow-control window; negative to shrink it. */
  CREDIT: 6,
  /** From the main thread: repeats the last MESSAGE or SHARED for this call. */
  AGAIN: 7,
  /** From the main thread. Body: the name of the authenticated user. */
  USER: 8,
  /** From the main thread: the call only reads. Argument: 0 for a range, 1 for a transaction. */
  READS: 9,
  /** From the main thread: a MESSAGE that is stored in `SharedMessages`. Body: its offset there. */
  SHARED: 10,
  /** From the main thread; completes the call. Body: the response. */
  REPLY: 11,
  /** From the main thread; completes the call. Body: the failure. */
  FAIL: 12,
  /** From the main thread; completes the call. */
  END: 13,
} as const;
export type RelayedKind = (typeof Relayed)[keyof typeof Relayed];

/** Flow-control window of one stream, for the client's messages on their way to the main thread. */
export const REQUEST_WINDOW_BYTES = 131_072;
/**
 * The same for the main thread's messages. It holds the events of a thousand small writes, so that a
 * watcher does not become unsynced only because its thread has not been scheduled yet.
 */
export const ANSWER_WINDOW_BYTES = 524_288;
/** The share of a window that is consumed before a CREDIT is sent. */
export const CREDIT_SHARE: number = 1 / 4;
/** Added to the length of each message: empty messages take memory, too. */
export const MESSAGE_WEIGHT = 32;

const HEAD_WORDS = 4;
const BATCH_WORDS = 16_384;

/** One side of the channel between two threads. */
export interface RelayPort {
  readonly scheduler: Pick<Scheduler, 'defer'>;
  /** Takes ownership of the batch's buffer. Batches arrive whole and in order, in a later turn. */
  readonly post: (batch: Uint8Array) => void;
}

/** Collects the records of a turn, and posts them at its end or when they fill a batch. */
export class BatchWriter {
  readonly #port: RelayPort;
  readonly #words = new Int32Array(BATCH_WORDS);
  readonly #bytes = new Uint8Array(this.#words.buffer);
  #fill = 0;
  #isPlanned = false;

  constructor(port: RelayPort) {
    this.#port = port;
  }

  write(kind: RelayedKind, id: number, argument = 0, body: Uint8Array = EMPTY_BYTES): void {
    const size = wordsFor(body.length);
    if (size > BATCH_WORDS) return this.writePieces(kind, id, argument, [body]);
    if (this.#fill + size > BATCH_WORDS) this.flush();
    const words = this.#words;
    const at = this.#fill;
    words[at] = kind;
    words[at + 1] = id;
    words[at + 2] = argument;
    words[at + 3] = body.length;
    if (body.length > 0) this.#bytes.set(body, 4 * (at + HEAD_WORDS));
    this.#fill = at + size;
    if (this.#isPlanned) return;
    this.#isPlanned = true;
    this.#port.scheduler.defer(this.#endTurn);
  }

  /** Posts a record with a long body, as a batch of its own. */
  writePieces(kind: RelayedKind, id: number, argument: number, body: readonly Uint8Array[]): void {
    this.flush();
    const length = lengthOf(body);
    const batch = new Uint8Array(4 * wordsFor(length));
    new Uint32Array(batch.buffer).set([kind, id, argument, length]);
    let at = 4 * HEAD_WORDS;
    for (const piece of body) {
      batch.set(piece, at);
      at += piece.length;
    }
    this.#port.post(batch);
  }

  flush(): void {
    if (this.#fill === 0) return;
    const batch = this.#bytes.slice(0, 4 * this.#fill);
    this.#fill = 0;
    this.#port.post(batch);
  }

  readonly #endTurn = (): void => {
    this.#isPlanned = false;
    this.flush();
  };
}

export type RecordTaker = (
  kind: RelayedKind,
  id: number,
  argument: number,
  body: Uint8Array,
) => void;

/** Passes the records of a batch to `take`, in order. Bodies are views of the batch. */
export function readBatch({ buffer }: Uint8Array, take: RecordTaker): void {
  const words = new Int32Array(buffer);
  for (let at = 0; at < words.length; ) {
    const length = (words[at + 3] as number) >>> 0;
    const body = length === 0 ? EMPTY_BYTES : new Uint8Array(buffer, 4 * (at + HEAD_WORDS), length);
    take(words[at] as RelayedKind, words[at + 1] as number, words[at + 2] as number, body);
    at += wordsFor(length);
  }
}

export function lengthOf(pieces: readonly Uint8Array[]): number {
  return pieces.reduce((sum, piece) => sum + piece.length, 0);
}

function wordsFor(bodyBytes: number): number {
  return HEAD_WORDS + ((bodyBytes + 3) >>> 2);
}
