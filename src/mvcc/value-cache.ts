/**
 * Cache of the newest encoded mvccpb.KeyValue of each slot, stored in byte slabs.
 *
 * It is bounded by bytes, with CLOCK eviction: the hand sweeps the slabs, spares values that were
 * read or written since its last pass, evicts the others, and cleans sparse slabs. Its behaviour
 * depends only on the calls made, so it is deterministic.
 *
 * Its limit follows the memory that the member can spare ({@link ValueCache.resize}). Values from bulk
 * operations (a list, a restart, a stream of large writes) go through {@link ValueCache.offer}, which
 * never evicts.
 */
import { assert } from '../base/assert.ts';
import { ByteSlabs, NO_REF, SLAB_BYTES, type SlabRef } from '../base/byte-slabs.ts';
import { isLasting, LASTING_BYTES_MIN, type OwnedBytes } from '../base/owned-bytes.ts';
import type { Slot } from './key-index.ts';

export interface ValueCacheOptions {
  /** The first limit, and the lowest; at least {@link SLABS_MIN} slabs, at most 8 GiB. */
  readonly bytesMax: number;
  /** Bytes per slab, a power of two; by default at most an eighth of the cache. */
  readonly slabBytes?: number;
}

/** Slabs reserved out of `bytesMax` for those that are open or empty. */
const RESERVED_SLABS = 2;
const SLABS_MIN = 4;
/** Slab references are 32 bits wide. */
const BYTES_MAX = 2 ** 33;
/** Slabs whose referenced values get a second chance in one eviction. The next slab is emptied. */
export const SPARED_SLABS_MAX = 8;

/** Slabs are cleaned below this live fraction, so the cache takes at most a third more than its values. */
const SPARSE_BELOW = 3 / 4;
/** Each frees at least a quarter of a slab, so cleaning keeps up with the writes. */
const CLEANED_PER_NEW_SLAB = 4;
/** One call of `resize` or `clean` ends with the slab that reaches one of these: a few milliseconds. */
const STEP = { values: 20_000, evictedSlabs: 1024, cleanedSlabs: 64 } as const;

/** A miss reads a whole chunk, so values up to this length benefit most per cached byte. */
export const SHORT_BYTES_MAX = 2048;
/** The fraction of the lowest limit that `offer` never fills with longer values: it may not be spare. */
const HOT_SHARE = 3 / 4;

const PAGE_SHIFT = 12;
const PAGE_SLOTS = 2 ** PAGE_SHIFT;
const ROW_MASK = PAGE_SLOTS - 1;

class ValuePage {
  readonly ref: Uint32Array = new Uint32Array(PAGE_SLOTS).fill(NO_REF);
  /** 1 if the value was used since the clock hand last passed. */
  readonly referenced: Uint8Array = new Uint8Array(PAGE_SLOTS);
}

export class ValueCache {
  /** The limit never falls below this. */
  readonly floorBytes: number;
  /** Each one has lowered the limit to the bytes in use. */
  failedAllocations = 0;
  readonly #slabBytes: number;
  #bytesMax: number;
  #slabs: ByteSlabs;
  #pages: ValuePage[] = [];
  #movedValues = 0;
  #values = 0;
  /** The next slab that the clock hand visits. */
  #hand = 0;

  constructor(options: ValueCacheOptions) {
    const slabBytes =
      options.slabBytes ?? Math.min(SLAB_BYTES, 2 ** Math.floor(Math.log2(options.bytesMax / 8)));
    assert(
      options.bytesMax >= SLABS_MIN * slabBytes,
      'values: bytesMax must allow at least SLABS_MIN slabs',
    );
    assert(
      options.bytesMax <= BYTES_MAX,
      'values: bytesMax must not exceed what a reference can address',
    );
    this.floorBytes = options.bytesMax;
    this.#bytesMax = options.bytesMax;
    this.#slabBytes = slabBytes;
    this.#slabs = this.#newSlabs();
  }

  get bytesMax(): number {
    return this.#bytesMax;
  }

  /** Number of cached values. */
  get values(): number {
    return this.#values;
  }

  /** Bytes of slabs, at most `bytesMax`. Excludes the five bytes of metadata per slot. */
  get bytesUsed(): number {
    return this.#slabs.bytesUsed;
  }

  /**
   * Stores a copy of `encoded` as the slot's value. At the limit it evicts other values, or does
   * not cache this one. Returns the copy if it `isLasting`, so that the caller can share it.
   */
  set(slot: Slot, encoded: Uint8Array): OwnedBytes | undefined {
    const page = this.#pageFor(slot);
    const row = slot & ROW_MASK;
    const before = page.ref[row] as SlabRef;
    if (before === NO_REF || !this.#slabs.replace(before, encoded)) {
      this.remove(slot);
      const ref = this.#store(slot, encoded);
      if (ref === NO_REF) return undefined;
      page.ref[row] = ref;
      this.#values++;
    }
    page.referenced[row] = 1;
    if (encoded.length < LASTING_BYTES_MIN) return undefined;
    const copy = this.#slabs.view(page.ref[row] as SlabRef);
    return isLasting(copy) ? copy : undefined;
  }

  /** Whether a value of `length` bytes would evict nothing and, if it is long, leave {@link HOT_SHARE} free. */
  accepts(length: number): boolean {
    const isSpare =
      this.#slabs.closedBytes + length <= this.#bytesMax - HOT_SHARE * this.floorBytes;
    return (length <= SHORT_BYTES_MAX || isSpare) && this.#fits(length);
  }

  /** Like {@link set} if the cache {@link accepts} the value. Otherwise the slot has no value afterwards. */
  offer(slot: Slot, encoded: Uint8Array): OwnedBytes | undefined {
    if (this.accepts(encoded.length)) return this.set(slot, encoded);
    this.remove(slot);
    return undefined;
  }

  /**
   * Caches a put's value: with {@link set} if it is short or its key is cached, else {@link offer}.
   */
  written(slot: Slot, encoded: Uint8Array): OwnedBytes | undefined {
    const isKept = encoded.length <= SHORT_BYTES_MAX || this.has(slot);
    return isKept ? this.set(slot, encoded) : this.offer(slot, encoded);
  }

  /** A view of the slot's value, valid until the cache next stores or moves one; undefined on a miss. */
  view(slot: Slot): Uint8Array | undefined {
    const page = this.#pages[slot >>> PAGE_SHIFT];
    if (page === undefined) return undefined;
    const ref = page.ref[slot & ROW_MASK] as SlabRef;
    if (ref === NO_REF) return undefined;
    page.referenced[slot & ROW_MASK] = 1;
    return this.#slabs.view(ref);
  }

  /** Whether the slot has a value. Does not mark it as used. */
  has(slot: Slot): boolean {
    return (this.#pages[slot >>> PAGE_SHIFT]?.ref[slot & ROW_MASK] ?? NO_REF) !== NO_REF;
  }

  remove(slot: Slot): void {
    const page = this.#pages[slot >>> PAGE_SHIFT];
    if (page === undefined || page.ref[slot & ROW_MASK] === NO_REF) return;
    this.#evict(slot, page.ref[slot & ROW_MASK] as SlabRef);
  }

  /**
   * Sets the limit, within what the cache supports. If that takes many evictions, it gets only closer,
   * and returns false: the caller repeats it in a later turn.
   */
  resize(bytesMax: number): boolean {
    this.#bytesMax = Math.min(Math.max(Math.floor(bytesMax), this.floorBytes), BYTES_MAX);
    const valuesMin = this.#values - STEP.values;
    for (let swept = 0; this.#slabs.closedBytes > this.#closedBytesMax;) {
      if (swept === STEP.evictedSlabs || this.#values <= valuesMin) {
        this.#stopGrowing();
        return false;
      }
      if (this.#sweep(false)) swept++;
    }
    return true;
  }

  /** Frees some of the space that deletes have left. Only writes that need a new slab do so by themselves. */
  clean(): void {
    try {
      this.#clean(STEP.cleanedSlabs);
    } catch (error) {
      this.#onAllocationError(error);
    }
  }

  /** Drops all values at once. */
  clear(): void {
    this.#slabs = this.#newSlabs();
    this.#pages = [];
    this.#values = 0;
    this.#hand = 0;
  }

  checkInvariants(): void {
    this.#slabs.checkInvariants();
    assert(this.bytesUsed <= this.#bytesMax, 'values: the cache must not exceed its size limit');
    let values = 0;
    for (const [number, page] of this.#pages.entries()) {
      for (const [row, ref] of page.ref.entries()) {
        if (ref === NO_REF) continue;
        values++;
        const slot = number * PAGE_SLOTS + row;
        assert(this.#slabs.owner(ref) === slot, 'values: a value must be owned by its slot');
      }
    }
    assert(values === this.#values, 'values: the count must match the cached values');
  }

  get #closedBytesMax(): number {
    return this.#bytesMax - RESERVED_SLABS * this.#slabBytes;
  }

  #fits(length: number): boolean {
    return this.#slabs.closedBytes + this.#slabs.growth(length) <= this.#closedBytesMax;
  }

  #newSlabs(): ByteSlabs {
    return new ByteSlabs({
      slabBytes: this.#slabBytes,
      sparseBelow: SPARSE_BELOW,
      moved: (slot, _from, to) => {
        this.#page(slot).ref[slot & ROW_MASK] = to;
        this.#movedValues++;
      },
    });
  }

  /** Evicts until the value fits. NO_REF if it never would, or if its memory cannot be allocated. */
  #store(slot: Slot, encoded: Uint8Array): SlabRef {
    const growth = this.#slabs.growth(encoded.length);
    if (growth > this.#closedBytesMax) return NO_REF;
    try {
      if (growth > 0) this.#clean(CLEANED_PER_NEW_SLAB);
      for (let swept = 0; !this.#fits(encoded.length);) {
        if (this.#slabs.clean()) continue;
        // Second chances are limited, so that one call takes bounded time.
        if (this.#sweep(swept < SPARED_SLABS_MAX)) swept++;
      }
      return this.#slabs.store(slot, encoded);
    } catch (error) {
      this.#onAllocationError(error);
      return NO_REF;
    }
  }

  #clean(slabsMax: number): void {
    this.#movedValues = 0;
    for (let cleaned = 0; cleaned < slabsMax && this.#movedValues < STEP.values; cleaned++)
      if (!this.#slabs.isWasteful || !this.#slabs.clean()) return;
  }

  /** A buffer that cannot be allocated throws RangeError. */
  #onAllocationError(error: unknown): void {
    if (!(error instanceof RangeError)) throw error;
    this.failedAllocations++;
    this.#stopGrowing();
  }

  #stopGrowing(): void {
    const heldBytes = this.#slabs.closedBytes + RESERVED_SLABS * this.#slabBytes;
    this.#bytesMax = Math.max(heldBytes, this.floorBytes);
  }

  /**
   * Advances the hand by one slab and evicts its values; with `spare`, only the unreferenced ones.
   */
  #sweep(spare: boolean): boolean {
    const number = this.#hand;
    this.#hand = number + 1 < this.#slabs.slabNumbers ? number + 1 : 0;
    if (!this.#slabs.isClosed(number)) return false;
    this.#slabs.forEachIn(number, (slot, ref) => {
      const page = this.#page(slot);
      const row = slot & ROW_MASK;
      if (spare && page.referenced[row] === 1) page.referenced[row] = 0;
      else this.#evict(slot, ref);
    });
    return true;
  }

  #evict(slot: Slot, ref: SlabRef): void {
    this.#slabs.free(ref);
    this.#page(slot).ref[slot & ROW_MASK] = NO_REF;
    this.#values--;
  }

  #page(slot: Slot): ValuePage {
    return this.#pages[slot >>> PAGE_SHIFT] as ValuePage;
  }

  #pageFor(slot: Slot): ValuePage {
    while (this.#pages.length <= slot >>> PAGE_SHIFT) this.#pages.push(new ValuePage());
    return this.#page(slot);
  }
}
