/**
 * A ring of long messages in memory that all threads see. The main thread copies a message in once,
 * however many threads send it; each of them gets its offset in a SHARED record, and copies it out.
 *
 * An entry is two 32-bit words (threads that have yet to take it, length) and the message.
 */
import { assert } from '../../base/assert.ts';
import { aligned, briefBytes } from '../../base/byte-arena.ts';

/** Room for several of the largest events. Pages that were never needed take no memory. */
const RING_BYTES = 8 * 1024 * 1024;
/** Shorter messages cost less in the batch of each thread. */
export const SHARED_BYTES_MIN = 1024;
const HEAD_BYTES = 8;

/** The main thread's side. */
export class SharedMessages {
  readonly memory: SharedArrayBuffer;
  readonly #words: Int32Array;
  readonly #bytes: Uint8Array;
  /** The messages in the ring with their offsets, the oldest first. */
  readonly #places = new Map<Uint8Array, number>();
  /** Where the newest entry ends. */
  #end = 0;

  constructor(ringBytes: number = RING_BYTES) {
    this.memory = new SharedArrayBuffer(ringBytes);
    this.#words = new Int32Array(this.memory);
    this.#bytes = new Uint8Array(this.memory);
  }

  /**
   * The offset of a message, whose bytes must not change. It stays there until it has been taken once
   * for each time that it was offered. Undefined if it is short, or the ring has no room.
   */
  offer(message: Uint8Array): number | undefined {
    if (message.length < SHARED_BYTES_MIN) return undefined;
    const place = this.#places.get(message) ?? this.#add(message);
    if (place !== undefined) Atomics.add(this.#words, place >> 2, 1);
    return place;
  }

  #add(message: Uint8Array): number | undefined {
    const size = HEAD_BYTES + aligned(message.length);
    const place = this.#roomFor(size);
    if (place === undefined) return undefined;
    this.#words[place >> 2] = 0;
    this.#words[(place >> 2) + 1] = message.length;
    this.#bytes.set(message, place + HEAD_BYTES);
    this.#places.set(message, place);
    this.#end = place + size;
    return place;
  }

  #roomFor(size: number): number | undefined {
    const oldest = this.#oldestHeld();
    const end = this.#end;
    const { length } = this.#bytes;
    if (oldest === undefined) return size <= length ? 0 : undefined;
    if (end <= oldest) return end + size <= oldest ? end : undefined;
    if (end + size <= length) return end;
    return size <= oldest ? 0 : undefined;
  }

  /** Frees the entries before the oldest one that a thread has yet to take, and returns its offset. */
  #oldestHeld(): number | undefined {
    for (const [message, place] of this.#places) {
      if (Atomics.load(this.#words, place >> 2) > 0) return place;
      this.#places.delete(message);
    }
    return undefined;
  }
}

/** A connection thread's side. */
export class SharedMessagesReader {
  readonly #words: Int32Array;

  constructor(memory: SharedArrayBuffer) {
    this.#words = new Int32Array(memory);
  }

  /** Returns a copy of the message that was offered at `place`, and releases it. */
  take(place: number): Uint8Array {
    const words = this.#words;
    const length = words[(place >> 2) + 1] as number;
    const message = briefBytes.copy(new Uint8Array(words.buffer, place + HEAD_BYTES, length));
    assert(Atomics.sub(words, place >> 2, 1) > 0, 'a shared message is taken once for each offer');
    return message;
  }
}
