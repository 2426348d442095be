/**
 * The wire format of the relay, which carries gRPC calls between a connection thread
 * (`CallForwarder`) and the main thread (`RelayServer`). Each side batches the records of an event
 * loop turn, so that many calls share one `postMessage`.
 *
 * A record is four 32-bit words in native byte order (kind, call ID, argument, body length), then
 * the body, padded to a multiple of 4 bytes. The records of one call are:
 *
 * - to the main thread: [CALLER] [TIMEOUT] OPEN, then any of MESSAGE, HALF_CLOSE, CREDIT, PART and
 *   CANCEL;
 * - from the main thread: any of USER, READS, CHANGED, MESSAGE, SHARED, AGAIN, CHUNKS, PART and CREDIT,
 *   then exactly one of REPLY, FAIL and END.
 *
 * A long response is not copied into a record. Its chunks are _attached_ to the batch of its record, and
 * to batches without records directly before that one. Their buffers are transferred.
 *
 * Streams have credit-based flow control in each direction, like HTTP/2. It is counted in *weight*:
 * a message's length plus {@link MESSAGE_WEIGHT}.
 */
import { EMPTY_BYTES } from '../../base/bytes.ts';
import { type Chunks, lengthOf } from '../../base/chunks.ts';
import { runSteps, type Steps } from '../../base/steps.ts';
import {
  BatchQueue,
  type Posting,
  type PostingSteps,
  type RelayPort,
  STEP_BYTES,
} from './batch-queue.ts';
import { movableChunks } from './movable-chunks.ts';

/**
 * The record kinds. Those that complete a call must stay last: `CallForwarder` tests `>= REPLY`.
 */
export const Relayed = {
  /**
   * To the main thread. Argument: a slot number (see `CallerSlots`). Body: the `RelayedCaller` to
   * store in that slot, as JSON.
   */
  CALLER: 0,
  /** To the main thread, directly before OPEN. Argument: milliseconds until the call's deadline. */
  TIMEOUT: 1,
  /**
   * To the main thread. Argument: `caller slot << 8 | method number`. Body: the request, if any.
   */
  OPEN: 2,
  /** To the main thread: the client has sent its last message. */
  HALF_CLOSE: 3,
  /** To the main thread, which responds with END unless it has already completed the call. */
  CANCEL: 4,
  /**
   * Both ways. With argument 0, the body is one stream message. With argument n, from the main
   * thread only, it is a `MessageBatch`: n messages, each with its gRPC frame header.
   */
  MESSAGE: 5,
  /** Both ways. Argument: weight added to the flow-control window; negative to shrink it. */
  CREDIT: 6,
  /**
   * From the main thread: repeats, for this call, the message of the relay's most recent MESSAGE or
   * SHARED record, whichever call that record was for.
   */
  AGAIN: 7,
  /** From the main thread, for the request log. Body: the name of the authenticated user. */
  USER: 8,
  /** From the main thread, for the request log: a read-only call. Argument: 0 Range, 1 Txn. */
  READS: 9,
  /** From the main thread: like MESSAGE, but the body is a big-endian `SharedMessages` offset. */
  SHARED: 10,
  /** From the main thread, for the request log: the call has changed keys. */
  CHANGED: 11,
  /**
   * From the main thread, the body, or with {@link ATTACHED} the attached chunks, is one part of a
   * response that is sent with `sendPart`. To the main thread,
   * the record has no body, and requests the next part.
   */
  PART: 12,
  /** From the main thread: the attached chunks are one message of a server stream. */
  CHUNKS: 13,
  /**
   * From the main thread; completes the call. With argument 0, the body is the response. With
   * {@link ATTACHED}, the response consists of the attached chunks.
   */
  REPLY: 14,
  /** From the main thread; completes the call. Body: the gRPC status code and message, as JSON. */
  FAIL: 15,
  /**
   * From the main thread. Completes a stream, or a response sent in PARTs, with status OK, or
   * acknowledges CANCEL.
   */
  END: 16,
} as const;
export type RelayedKind = (typeof Relayed)[keyof typeof Relayed];

/** The argument of a record whose body is in the attached chunks. */
export const ATTACHED = 1;

/** Per-stream flow-control window for the client's messages to the main thread. */
export const REQUEST_WINDOW_BYTES = 131_072;
/**
 * Per-stream flow-control window for the main thread's messages. It holds the events of a thousand
 * small writes, so a watcher does not become unsynced just because its thread was not scheduled.
 */
export const RESPONSE_WINDOW_BYTES = 524_288;
/** The fraction of a window that the receiver consumes before it sends a CREDIT. */
export const CREDIT_SHARE: number = 1 / 4;
/** Per-message overhead in a window, so that the number of empty messages is bounded too. */
export const MESSAGE_WEIGHT = 32;

const HEAD_WORDS = 4;
/** More attached bytes than this are posted over several event loop turns. */
const ATTACHED_TURN_BYTES_MAX = 4 * 1024 * 1024;
/** Capacity of a batch, 64 KiB. A larger record is posted as a batch of its own. */
const BATCH_WORDS = 16_384;

/** Buffers records, and posts them in order: at the end of the turn, or when the buffer is full. */
export class BatchWriter {
  readonly #scheduler: RelayPort['scheduler'];
  readonly #queue: BatchQueue;
  readonly #words = new Int32Array(BATCH_WORDS);
  readonly #bytes = new Uint8Array(this.#words.buffer);
  /** Words of the buffer in use. */
  #fill = 0;
  #isFlushScheduled = false;

  constructor(port: RelayPort) {
    this.#scheduler = port.scheduler;
    this.#queue = new BatchQueue(port);
  }

  /** Appends a record. `body` is copied, so the caller may reuse it. */
  write(kind: RelayedKind, id: number, argument = 0, body: Uint8Array = EMPTY_BYTES): void {
    const size = wordsFor(body.length);
    if (size > BATCH_WORDS) return this.writeChunks(kind, id, argument, [body]);
    if (this.#fill + size > BATCH_WORDS) this.flush();
    const words = this.#words;
    const at = this.#fill;
    words[at] = kind;
    words[at + 1] = id;
    words[at + 2] = argument;
    words[at + 3] = body.length;
    if (body.length > 0) this.#bytes.set(body, 4 * (at + HEAD_WORDS));
    this.#fill = at + size;
    if (this.#isFlushScheduled) return;
    this.#isFlushScheduled = true;
    this.#scheduler.defer(this.#endTurn);
  }

  /**
   * Posts one record, whose body is the concatenation of the chunks in `body`, as a batch of its
   * own. The chunks are copied now.
   */
  writeChunks(kind: RelayedKind, id: number, argument: number, body: Chunks): void {
    this.flush();
    this.#queue.add(runSteps(singleRecord([kind, id, argument], body)));
  }

  /**
   * As {@link writeChunks}, but copies over several turns, so the chunks must not change. Later
   * records wait for this one.
   */
  writeInSlices(kind: RelayedKind, id: number, body: Chunks): void {
    this.flush();
    this.#queue.add(singleRecord([kind, id, 0], body));
  }

  /**
   * Posts a record with `body` attached, which the caller must not read again. A very long one takes
   * several turns, and later records wait for it.
   */
  attach(kind: RelayedKind, id: number, body: Chunks): void {
    if (lengthOf(body) > ATTACHED_TURN_BYTES_MAX) {
      this.flush();
      return this.#queue.add(attachedRecord(kind, id, body));
    }
    const chunks = [...movableChunks(body)];
    this.write(kind, id, ATTACHED);
    this.flush(chunks);
  }

  /** Posts a copy of the buffered records now. */
  flush(attached?: Chunks): void {
    if (this.#fill === 0) return;
    const batch = this.#bytes.slice(0, 4 * this.#fill);
    this.#fill = 0;
    this.#queue.add([batch, attached]);
  }

  readonly #endTurn = (): void => {
    this.#isFlushScheduled = false;
    this.flush();
  };
}

export type RecordHandler = (
  kind: RelayedKind,
  id: number,
  argument: number,
  body: Uint8Array,
) => void;

/**
 * Calls `handle` for each record, in order. The batch must span its whole ArrayBuffer. Bodies are
 * views into it, so a body that is retained keeps the entire batch in memory.
 */
export function readBatch({ buffer }: Uint8Array, handle: RecordHandler): void {
  const words = new Int32Array(buffer);
  for (let at = 0; at < words.length;) {
    const length = (words[at + 3] as number) >>> 0;
    const body = length === 0 ? EMPTY_BYTES : new Uint8Array(buffer, 4 * (at + HEAD_WORDS), length);
    handle(words[at] as RelayedKind, words[at + 1] as number, words[at + 2] as number, body);
    at += wordsFor(length);
  }
}

/**
 * Returns a generator that fills a batch with one record; `head` is its kind, call ID and argument.
 * The batch is allocated now, so that an allocation failure reaches the caller.
 */
function singleRecord(head: readonly number[], body: Chunks): Steps<Posting> {
  const length = lengthOf(body);
  const batch = new Uint8Array(4 * wordsFor(length));
  new Uint32Array(batch.buffer).set([...head, length]);
  return copyBody(body, batch);
}

function* copyBody(body: Chunks, batch: Uint8Array): Steps<Posting> {
  let at = 4 * HEAD_WORDS;
  let stepEnd = STEP_BYTES;
  for (const chunk of body) {
    if (at >= stepEnd) {
      stepEnd = at + STEP_BYTES;
      yield;
    }
    batch.set(chunk, at);
    at += chunk.length;
  }
  return [batch];
}

function* attachedRecord(kind: RelayedKind, id: number, body: Chunks): PostingSteps {
  let chunks: Uint8Array[] = [];
  let bytes = 0;
  for (const chunk of movableChunks(body)) {
    if (bytes >= STEP_BYTES) {
      yield [new Uint8Array(0), chunks];
      [chunks, bytes] = [[], 0];
    }
    chunks.push(chunk);
    bytes += chunk.length;
  }
  return [new Uint8Array(Int32Array.of(kind, id, ATTACHED, 0).buffer), chunks];
}

function wordsFor(bodyBytes: number): number {
  return HEAD_WORDS + ((bodyBytes + 3) >>> 2);
}
