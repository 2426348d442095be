/**
 * A ring buffer in shared memory for large stream messages, mainly watch events. The main thread
 * copies a message in once, however many connection threads send it. Each of those threads gets the
 * offset in a SHARED record, and copies the message out.
 *
 * An entry is two 32-bit words (reference count, length), then the message. Only the main thread
 * allocates entries and increments counts; connection threads only decrement. Space is reclaimed in
 * FIFO order, so a stalled thread can fill the ring. Nothing blocks then: `offer` fails, and
 * messages are copied into the batches instead.
 */
import { assert } from '../../base/assert.ts';
import { aligned, briefBytes } from '../../base/byte-arena.ts';

/**
 * The default ring size, enough for several of the largest watch events. Pages that are never
 * touched take no physical memory.
 */
const RING_BYTES = 8 * 1024 * 1024;
/** Messages shorter than this bypass the ring: copying them into each thread's batch is cheaper. */
export const SHARED_BYTES_MIN = 1024;
const HEAD_BYTES = 8;

/** The writer, on the main thread. One instance serves the relays of all threads. */
export class SharedMessages {
  readonly memory: SharedArrayBuffer;
  readonly #words: Int32Array;
  readonly #bytes: Uint8Array;
  /** The offset of each message in the ring, keyed by object identity, oldest first. */
  readonly #offsets = new Map<Uint8Array, number>();
  /** The offset just after the newest entry. */
  #end = 0;

  constructor(ringBytes: number = RING_BYTES) {
    this.memory = new SharedArrayBuffer(ringBytes);
    this.#words = new Int32Array(this.memory);
    this.#bytes = new Uint8Array(this.memory);
  }

  /**
   * Stores `message` unless the same object is already in the ring, adds a reference, and returns
   * the offset. Each successful offer must be matched by exactly one `take`, and the bytes of
   * `message` must not change. Returns undefined if the message is too short or does not fit.
   */
  offer(message: Uint8Array): number | undefined {
    if (message.length < SHARED_BYTES_MIN) return undefined;
    const offset = this.#offsets.get(message) ?? this.#add(message);
    if (offset !== undefined) Atomics.add(this.#words, offset >> 2, 1);
    return offset;
  }

  #add(message: Uint8Array): number | undefined {
    const size = HEAD_BYTES + aligned(message.length);
    const offset = this.#findSpace(size);
    if (offset === undefined) return undefined;
    this.#words[offset >> 2] = 0;
    this.#words[(offset >> 2) + 1] = message.length;
    this.#bytes.set(message, offset + HEAD_BYTES);
    this.#offsets.set(message, offset);
    this.#end = offset + size;
    return offset;
  }

  /** Returns the offset of `size` contiguous free bytes, if any. An entry never wraps around. */
  #findSpace(size: number): number | undefined {
    const oldest = this.#reclaim();
    const end = this.#end;
    const { length } = this.#bytes;
    if (oldest === undefined) return size <= length ? 0 : undefined;
    // The ring has wrapped: the only free space is between the newest entry and the oldest.
    if (end <= oldest) return end + size <= oldest ? end : undefined;
    if (end + size <= length) return end;
    return size <= oldest ? 0 : undefined;
  }

  /** Frees unreferenced entries from the oldest on; returns the offset of the first one in use. */
  #reclaim(): number | undefined {
    for (const [message, offset] of this.#offsets) {
      if (Atomics.load(this.#words, offset >> 2) > 0) return offset;
      this.#offsets.delete(message);
    }
    return undefined;
  }
}

/** The reader, on a connection thread. */
export class SharedMessagesReader {
  readonly #words: Int32Array;

  constructor(memory: SharedArrayBuffer) {
    this.#words = new Int32Array(memory);
  }

  /**
   * Returns a copy of the message at `offset`, and drops one reference. The copy must come first:
   * at a count of 0 the main thread may overwrite the entry.
   */
  take(offset: number): Uint8Array {
    const words = this.#words;
    const length = words[(offset >> 2) + 1] as number;
    const message = briefBytes.copy(new Uint8Array(words.buffer, offset + HEAD_BYTES, length));
    assert(
      Atomics.sub(words, offset >> 2, 1) > 0,
      'a shared message must not be taken more often than it was offered',
    );
    return message;
  }
}
