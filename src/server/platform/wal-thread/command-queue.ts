/**
 * The queue of commands from the main thread to the WAL thread, in shared memory. Posting a short
 * batch would cost each thread more than the write does.
 *
 * Each command has a slot. The bytes of a short batch are in a ring, which keeps them until the
 * command has completed. Any other command is posted, and its slot only keeps its place in the order.
 */
import { aligned } from '../../../base/byte-arena.ts';
import { LOG_COMMANDS_MAX, type WalBatch } from '../../../wal/index.ts';

export const RING_BYTES: number = 256 * 1024;
/** A longer batch is transferred, which needs no copy. */
export const RING_BATCH_BYTES_MAX: number = 64 * 1024;

const Slot = { start: 0, length: 1, lastIndex: 2, mustSync: 3, fields: 4 } as const;
/** The `length` of a command that is posted. */
const POSTED = -1;
const COUNTER_BYTES = 8;
/** A power of two, with room for the message that opens the WAL. */
const SLOTS = 2 * LOG_COMMANDS_MAX;
const SLOTS_BYTES = SLOTS * Slot.fields * Float64Array.BYTES_PER_ELEMENT;

/** Each thread has its own instance on the same memory, and uses only its own side's methods. */
export class CommandQueue {
  readonly memory: SharedArrayBuffer;
  /** The number of commands so far. Like the other counts, it wraps around at 32 bits. */
  readonly #pushed: Int32Array;
  readonly #slots: Float64Array;
  readonly #ring: Uint8Array;
  /** The commands that this side has pushed, or taken. */
  #count = 0;
  /** The end of the newest batch in the ring. */
  #head = 0;

  constructor(memory = new SharedArrayBuffer(COUNTER_BYTES + SLOTS_BYTES + RING_BYTES)) {
    this.memory = memory;
    this.#pushed = new Int32Array(memory, 0, 1);
    this.#slots = new Float64Array(memory, COUNTER_BYTES, SLOTS * Slot.fields);
    this.#ring = new Uint8Array(memory, COUNTER_BYTES + SLOTS_BYTES);
  }

  /** Main thread. `pending` earlier commands have not completed. Returns false if the batch must be posted. */
  pushBatch({ bytes, lastIndex, mustSync }: WalBatch, pending: number): boolean {
    const start = this.#findSpace(aligned(bytes.length), pending);
    if (start === undefined) return false;
    this.#ring.set(bytes, start);
    this.#head = start + aligned(bytes.length);
    const at = slotOf(this.#count);
    this.#slots[at + Slot.lastIndex] = lastIndex;
    this.#slots[at + Slot.mustSync] = mustSync === true ? 1 : 0;
    this.#push(start, bytes.length);
    return true;
  }

  /** Main thread, after it has posted a message. */
  pushPosted(): void {
    this.#push(this.#head, POSTED);
  }

  /** WAL thread. The bytes of a batch are valid until the thread reports its completion. */
  take(): WalBatch | 'posted' | undefined {
    if (Atomics.load(this.#pushed, 0) === this.#count) return undefined;
    const slots = this.#slots;
    const at = slotOf(this.#count);
    this.#count = (this.#count + 1) | 0;
    const start = slots[at + Slot.start] as number;
    const length = slots[at + Slot.length] as number;
    if (length === POSTED) return 'posted';
    return {
      bytes: this.#ring.subarray(start, start + length),
      lastIndex: slots[at + Slot.lastIndex] as number,
      mustSync: slots[at + Slot.mustSync] === 1,
    };
  }

  /** WAL thread: blocks until there is a command to take, or for `timeoutMs`. */
  wait(timeoutMs: number): void {
    Atomics.wait(this.#pushed, 0, this.#count, timeoutMs);
  }

  /** The head never reaches the tail from below, so equal offsets mean that the ring is empty. */
  #findSpace(length: number, pending: number): number | undefined {
    if (length > RING_BATCH_BYTES_MAX) return undefined;
    // A lone batch always reuses the same cache lines.
    if (pending === 0) return 0;
    const head = this.#head;
    const tail = this.#slots[slotOf(this.#count - pending) + Slot.start] as number;
    if (head < tail) return head + length < tail ? head : undefined;
    if (head + length <= RING_BYTES) return head;
    return length < tail ? 0 : undefined;
  }

  #push(start: number, length: number): void {
    const at = slotOf(this.#count);
    this.#slots[at + Slot.start] = start;
    this.#slots[at + Slot.length] = length;
    this.#count = (this.#count + 1) | 0;
    Atomics.store(this.#pushed, 0, this.#count);
    Atomics.notify(this.#pushed, 0);
  }
}

function slotOf(count: number): number {
  return (count & (SLOTS - 1)) * Slot.fields;
}
