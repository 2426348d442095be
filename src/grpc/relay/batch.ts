/**
 * The bytes that pass between a thread that has connections and the thread that serves their calls.
 * A batch is a row of records; a record is four 32-bit words (kind, call, argument, length) and a body.
 */
import { EMPTY_BYTES } from '../../base/bytes.ts';
import type { Scheduler } from '../../base/ports/scheduler.ts';

export const Relayed = {
  /** To the core. Argument: a slot; body: the caller who has it from now on. */
  CALLER: 0,
  /** To the core. Argument: slot of the caller above 8 bits of method; body: the request. */
  OPEN: 1,
  /** To the core. */
  HALF_CLOSE: 2,
  /** To the core, which answers with END unless it has ended the call. */
  CANCEL: 3,
  /** Both ways. Body: a message of a stream; with an argument, a run of so many. */
  MESSAGE: 4,
  /** Both ways. Argument: weight of the messages that were taken; below 0, weight that is held back. */
  CREDIT: 5,
  /** From the core: the last MESSAGE or SHARED once more, for this call. */
  AGAIN: 6,
  /** From the core. Body: name of the user. */
  USER: 7,
  /** From the core. Argument: 0 for a range, 1 for a transaction. */
  READS: 8,
  /** From the core: as MESSAGE, whose body is among the shared messages. Body: its place there. */
  SHARED: 9,
  /** From the core, last of its call. Body: the answer. */
  REPLY: 10,
  /** From the core, last of its call. Body: the failure. */
  FAIL: 11,
  /** From the core, last of its call. */
  END: 12,
} as const;
export type RelayedKind = (typeof Relayed)[keyof typeof Relayed];

/** Weight of the client's messages of one stream that may be on their way to the core. */
export const REQUEST_WINDOW_BYTES = 131_072;
/**
 * The same for the core's messages. It holds the events of a thousand short writes: a watcher beyond it
 * has to be read for, only because its thread has not had a turn yet.
 */
export const ANSWER_WINDOW_BYTES = 524_288;
/** Part of a window that is taken before the sender hears of it. */
export const CREDIT_SHARE: number = 1 / 4;
/** Weight of a message beside its bytes: empty ones take memory, too. */
export const MESSAGE_WEIGHT = 32;

const HEAD_WORDS = 4;
const BATCH_WORDS = 16_384;

/** One end of the way between two threads. */
export interface RelayPort {
  readonly scheduler: Pick<Scheduler, 'defer'>;
  /** Takes a batch, with all of its buffer. Batches arrive whole and in order, in a later turn. */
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

/** Hands over the records of a batch in their order. Bodies are views of the batch. */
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
