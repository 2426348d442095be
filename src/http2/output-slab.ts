/**
 * An output buffer shared by all connections. Each flush fills a contiguous region, which goes to
 * the sink without another copy. If the sink writes it synchronously, as sockets usually do, the
 * region is reused. A region that the sink retains is never overwritten: a full slab is replaced,
 * and the old one is reused only after the sinks have reported all its retained regions as written.
 */
import { assert } from '../base/assert.ts';
import { BufferPool } from '../base/spare-buffers.ts';
import type { ByteSink } from './byte-sink.ts';
import { FRAME_HEADER_BYTES, FRAME_PAYLOAD_BYTES_MAX } from './frame.ts';

/**
 * As many maximum-size frames as fit below malloc's mmap threshold, so that pages stay mapped when
 * a slab is freed.
 */
export const SLAB_BYTES: number = 7 * (FRAME_HEADER_BYTES + FRAME_PAYLOAD_BYTES_MAX);
/** Minimum free space at the start of a flush, so that most flushes need only one write. */
const REGION_BYTES_MIN = 16_384;

/** Counts the users of a slab: the `OutputSlab` while it fills the slab, and each retained region. */
class SlabUsers {
  #count = 1;
  readonly remove: () => void;

  constructor(bytes: Uint8Array, pool: BufferPool) {
    this.remove = () => {
      if (--this.#count === 0) pool.release(bytes);
    };
  }

  add(): void {
    this.#count++;
  }
}

export class OutputSlab {
  /** The current slab. Callers write into it at the offset that {@link take} returns. */
  bytes: Uint8Array = new Uint8Array(SLAB_BYTES);
  readonly #pool = new BufferPool();
  #users = new SlabUsers(this.bytes, this.#pool);
  /** The open region is `bytes[#start, #fill)`. */
  #start = 0;
  #fill = 0;
  #sink: ByteSink | undefined;
  #isSinkWritable = true;
  #written = 0;

  /** Opens a region whose bytes go to `sink`. */
  begin(sink: ByteSink): void {
    assert(this.#sink === undefined, 'output slab: the previous region must be closed');
    if (this.bytes.length - this.#fill < REGION_BYTES_MIN) this.#allocate(SLAB_BYTES);
    this.#sink = sink;
    this.#isSinkWritable = true;
    this.#written = 0;
  }

  /** Reserves `count` bytes and returns their offset in `bytes`. Fill them immediately. */
  take(count: number): number {
    if (this.bytes.length - this.#fill < count) {
      this.#writeToSink();
      if (this.bytes.length - this.#fill < count) this.#allocate(Math.max(SLAB_BYTES, count));
    }
    const at = this.#fill;
    this.#fill += count;
    return at;
  }

  /** Bytes reserved since `begin`. */
  get size(): number {
    return this.#written + this.#fill - this.#start;
  }

  /** False when the sink's buffer is full. */
  get isSinkWritable(): boolean {
    return this.#isSinkWritable;
  }

  /** Writes the rest of the region to the sink and closes the region. */
  finish(): void {
    this.#writeToSink();
    this.#sink = undefined;
  }

  /** Drops the open region, if any, whose frames an exception has left incomplete. */
  discard(): void {
    this.#fill = this.#start;
    this.#sink = undefined;
  }

  #writeToSink(): void {
    assert(this.#sink !== undefined, 'output slab: a region must be open');
    const start = this.#start;
    const length = this.#fill - start;
    if (length === 0) return;
    this.#written += length;
    const region = new Uint8Array(this.bytes.buffer, start, length);
    const written = this.#sink.write(region, this.#users.remove);
    if (written === 'sent') this.#fill = start;
    else {
      this.#start = this.#fill;
      this.#users.add();
    }
    if (written === 'full') this.#isSinkWritable = false;
  }

  #allocate(size: number): void {
    this.#users.remove();
    this.bytes = this.#pool.take(size);
    this.#users = new SlabUsers(this.bytes, this.#pool);
    this.#start = 0;
    this.#fill = 0;
  }
}
