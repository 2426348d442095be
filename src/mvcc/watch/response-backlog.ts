/**
 * Holds the responses for a client that is briefly slow, so that its watchers stay synced. An
 * unsynced watcher would be cancelled by the next compaction.
 *
 * They wait here and not in the transport, which resets streams that hold much under memory pressure.
 */

import { lengthOf } from '../../base/chunks.ts';
import { type SpoolableMessage, SpooledBytes } from '../../base/spool.ts';
import type { FramedResponses } from './response-encoder.ts';
import type { HistoryPace, Restriction } from './watcher-spec.ts';

/** etcd queues 128 responses for a stream, and has one more on its way to the transport. */
export const BACKLOG_RESPONSES_MAX = 129;
/** V8's memory overhead for a response that is held. */
const OVERHEAD_BYTES = 256;

/** The destination of a stream's responses. */
export interface ResponseSink {
  /**
   * Sends one encoded WatchResponse, whose bytes may be shared. Returns false to apply backpressure
   * until the stream is told that the sink has drained. Must not call back into the stream or the hub.
   */
  readonly send: (response: SpoolableMessage) => boolean;
  /**
   * Like `send`, for several responses. Sinks that get the same responses get the same object.
   * Events for a sink without this method are not coalesced.
   */
  readonly sendMany?: ((responses: FramedResponses) => boolean) | undefined;
  /** Set by a sink that decodes the responses, so that they must not be spooled. */
  readonly readsEvents?: boolean;
  readonly restriction?: Restriction | undefined;
  readonly pace?: HistoryPace | undefined;
  /** Called when a compaction has cancelled a watcher. */
  readonly onCompacted?: () => void;
}

export type Output = SpoolableMessage | FramedResponses;

interface Held {
  readonly output: Output;
  readonly bytes: number;
  /** Set if a part is in a spool, whose file stays open until this is called. */
  readonly releaseSpool: (() => void) | undefined;
  backlogs: number;
}

/** The memory of all backlogs. A response that several of them hold counts once. */
export class BacklogMemory {
  bytes = 0;
  readonly #bytesMax: () => number;
  readonly #held = new WeakMap<Output, Held>();

  constructor(bytesMax: () => number) {
    this.#bytesMax = bytesMax;
  }

  get hasRoom(): boolean {
    return this.bytes < this.#bytesMax();
  }

  hold(output: Output): Held {
    let held = this.#held.get(output);
    if (held === undefined || held.backlogs === 0) {
      this.#held.set(output, (held = heldOf(output)));
      this.bytes += held.bytes;
    }
    held.backlogs++;
    return held;
  }

  release(held: Held): void {
    if (--held.backlogs > 0) return;
    this.bytes -= held.bytes;
    held.releaseSpool?.();
  }
}

/** One stream's way to its sink. It preserves the order of the responses. */
export class ResponseBacklog {
  readonly #sink: ResponseSink;
  readonly #memory: BacklogMemory;
  readonly #queue: Held[] = [];
  #responses = 0;
  #isBlocked = false;

  constructor(sink: ResponseSink, memory: BacklogMemory) {
    this.#sink = sink;
    this.#memory = memory;
  }

  /** Whether the sink applies backpressure. */
  get isBlocked(): boolean {
    return this.#isBlocked;
  }

  /** Whether a stream of that many watchers may send more. etcd also holds one response for each. */
  hasRoom(watchers: number): boolean {
    if (!this.#isBlocked) return true;
    return this.#responses < BACKLOG_RESPONSES_MAX + watchers && this.#memory.hasRoom;
  }

  /** Accepts the output even without room. */
  send(output: Output): void {
    // A blocked sink may be in the middle of a spooled response, which a batch would interrupt.
    const mustWait = this.#isBlocked && ('frames' in output || this.#memory.hasRoom);
    if (this.#queue.length === 0 && !mustWait) {
      this.#write(output);
      return;
    }
    this.#queue.push(this.#memory.hold(output));
    this.#responses += countOf(output);
  }

  /** To be called when the sink has drained. */
  drained(): void {
    this.#isBlocked = false;
    this.#writeWhile(() => !this.#isBlocked);
  }

  /**
   * Ignores backpressure, for a stream that is about to end. Stops at a spooled response, which
   * would take too long to send.
   */
  flush(): void {
    this.#writeWhile(({ releaseSpool }) => releaseSpool === undefined);
  }

  /** Drops what is held. */
  close(): void {
    for (const held of this.#queue.splice(0)) this.#memory.release(held);
    this.#responses = 0;
    this.#isBlocked = false;
  }

  #writeWhile(mayWrite: (next: Held) => boolean): void {
    for (let next = this.#queue[0]; next !== undefined && mayWrite(next); next = this.#queue[0]) {
      this.#queue.shift();
      this.#responses -= countOf(next.output);
      this.#write(next.output);
      this.#memory.release(next);
    }
  }

  #write(output: Output): void {
    const sink = this.#sink;
    const isWritable = 'frames' in output ? sink.sendMany?.(output) : sink.send(output);
    if (isWritable !== true) this.#isBlocked = true;
  }
}

function countOf(output: Output): number {
  return 'frames' in output ? output.count : 1;
}

function heldOf(output: Output): Held {
  const held = (kept: Output, bytes: number, releaseSpool?: () => void): Held => ({
    output: kept,
    bytes: bytes + OVERHEAD_BYTES,
    releaseSpool,
    backlogs: 0,
  });
  if ('frames' in output)
    return held({ frames: owned(output.frames), count: output.count }, output.frames.length);
  if (output instanceof Uint8Array) return held(owned(output), output.length);
  const spooled = output.find((part) => part instanceof SpooledBytes);
  return held(output, lengthOf(output), spooled?.spool.retain());
}

/** A short response is a view of an arena's buffer, all of which it would keep alive. */
function owned(bytes: Uint8Array): Uint8Array {
  return bytes.buffer.byteLength > 2 * bytes.length ? new Uint8Array(bytes) : bytes;
}
