/**
 * Many small byte strings in few large buffers, without an object each.
 *
 * A stored string (an entry) belongs to an owner, a number its user chose. Entries are appended
 * to the open slab; a slab that is full is closed. Freed space is not reused in place: a closed
 * slab that is less than half live (by default) is *sparse*, and `clean` moves what lives in it to the
 * open slab. So strings of all lengths share the same slabs, and space freed by one length serves any
 * other. An entry longer than a quarter slab gets a slab of its own.
 *
 * Entry layout, in units of 8 bytes: owner (u32), length (u32), the bytes, padding.
 */
import { assert, defined } from './assert.ts';
import { matchLength } from './bytes.ts';
import { LastingBuffer } from './owned-bytes.ts';

/** An entry's 32-bit address: the slab number, then the offset in units. Changes on a move. */
export type SlabRef = number;
export const NO_REF: SlabRef = 0xffff_ffff;

/** Default size of a slab: allocating or cleaning one takes well below a millisecond. */
export const SLAB_BYTES = 131_072;

const NO_OWNER = 0xffff_ffff;
const UNIT_SHIFT = 3;
const HEADER_BYTES = 8;
const NOT_SPARSE = -1;

export interface ByteSlabsOptions {
  /** A power of two; the default is {@link SLAB_BYTES}. */
  readonly slabBytes?: number;
  /** A closed slab is sparse below this live fraction. At most 3/4, which a full slab always has. */
  readonly sparseBelow?: number;
  /** Called by `clean` for each entry it moves, after the move. */
  readonly moved: (owner: number, from: SlabRef, to: SlabRef) => void;
}

class Slab {
  readonly bytes: Uint8Array;
  readonly words: Uint32Array;
  /** Units allocated since the slab was opened, including freed ones. */
  fill = 0;
  /** Units of entries that are not freed. */
  live = 0;
  /** This slab's index in the list of sparse slabs. */
  sparseAt: number = NOT_SPARSE;
  /** True for a slab that holds nothing but one long entry. */
  readonly isLong: boolean;

  constructor(byteLength: number, isLong: boolean) {
    this.isLong = isLong;
    const buffer = isLong ? new LastingBuffer(byteLength) : new ArrayBuffer(byteLength);
    this.bytes = new Uint8Array(buffer);
    this.words = new Uint32Array(buffer);
  }

  get units(): number {
    return this.bytes.length >>> UNIT_SHIFT;
  }
}

export class ByteSlabs {
  readonly slabBytes: number;
  readonly #sparseBelow: number;
  readonly #moved: (owner: number, from: SlabRef, to: SlabRef) => void;
  /** log2 of the units of a slab: where the slab number starts in a ref. */
  readonly #slabShift: number;
  readonly #unitMask: number;
  readonly #slabs: (Slab | undefined)[] = [];
  readonly #freeNumbers: number[] = [];
  readonly #sparse: number[] = [];
  #open = -1;
  /** One empty slab kept for reuse, so that steady churn allocates nothing. */
  #spare: Slab | undefined;
  #closedBytes = 0;
  #liveUnits = 0;

  constructor(options: ByteSlabsOptions) {
    this.slabBytes = options.slabBytes ?? SLAB_BYTES;
    this.#sparseBelow = options.sparseBelow ?? 1 / 2;
    this.#moved = options.moved;
    this.#slabShift = Math.log2(this.slabBytes) - UNIT_SHIFT;
    assert(
      Number.isInteger(this.#slabShift) && this.#slabShift > 3,
      'slabs: slabShift must be an integer above 3',
    );
    this.#unitMask = 2 ** this.#slabShift - 1;
  }

  /** Bytes of closed slabs and of entries that have a slab of their own. */
  get closedBytes(): number {
    return this.#closedBytes;
  }

  /** All bytes held: `closedBytes` and up to two slabs more. */
  get bytesUsed(): number {
    const extra = (this.#open >= 0 ? 1 : 0) + (this.#spare === undefined ? 0 : 1);
    return this.#closedBytes + extra * this.slabBytes;
  }

  /** Whether the slabs are sparse as a whole. There is then one to {@link clean}. */
  get isWasteful(): boolean {
    return this.#liveUnits * 2 ** UNIT_SHIFT < this.#sparseBelow * this.#closedBytes;
  }

  /** An exclusive upper bound of the slab numbers. Some numbers below it may be unused. */
  get slabNumbers(): number {
    return this.#slabs.length;
  }

  /** Bytes by which storing `length` bytes would make `closedBytes` grow. */
  growth(length: number): number {
    const units = unitsFor(length);
    if (this.#isLarge(units)) return units << UNIT_SHIFT;
    const open = this.#slabs[this.#open];
    return open === undefined || open.fill + units <= open.units ? 0 : this.slabBytes;
  }

  /** Copies `bytes` into a new entry of `owner`. If the allocation throws, nothing has changed. */
  store(owner: number, bytes: Uint8Array): SlabRef {
    const units = unitsFor(bytes.length);
    const ref = this.#reserve(units);
    this.#liveUnits += units;
    const slab = this.#slabOf(ref);
    const at = this.#offset(ref);
    slab.words[at >>> 2] = owner;
    slab.words[(at >>> 2) + 1] = bytes.length;
    slab.bytes.set(bytes, at + HEADER_BYTES);
    return ref;
  }

  /**
   * Overwrites the entry in place. Returns false and changes nothing if the padded size differs, or
   * if the entry has its own slab, since views of that may still be in use (`isLasting`).
   */
  replace(ref: SlabRef, bytes: Uint8Array): boolean {
    const slab = this.#slabOf(ref);
    if (slab.isLong) return false;
    const at = this.#offset(ref);
    if (unitsFor(slab.words[(at >>> 2) + 1] as number) !== unitsFor(bytes.length)) return false;
    slab.words[(at >>> 2) + 1] = bytes.length;
    slab.bytes.set(bytes, at + HEADER_BYTES);
    return true;
  }

  /** Frees the entry. Nothing moves, so other refs stay valid. */
  free(ref: SlabRef): void {
    const number = ref >>> this.#slabShift;
    const slab = this.#slabOf(ref);
    const word = this.#offset(ref) >>> 2;
    assert(slab.words[word] !== NO_OWNER, 'slab: an entry must not be freed twice');
    slab.words[word] = NO_OWNER;
    const units = unitsFor(slab.words[word + 1] as number);
    slab.live -= units;
    this.#liveUnits -= units;
    if (number !== this.#open) this.#reclassifyClosed(number, slab);
  }

  /** Moves the live entries of one sparse slab, if there is one, and releases it. */
  clean(): boolean {
    const number = this.#sparse.at(-1);
    if (number === undefined) return false;
    this.forEachIn(number, (owner, from) => {
      const to = this.store(owner, this.view(from));
      this.free(from);
      this.#moved(owner, from, to);
    });
    return true;
  }

  /** Visits the live entries of a slab. `visit` may free them. */
  forEachIn(number: number, visit: (owner: number, ref: SlabRef) => void): void {
    const slab = this.#slabs[number];
    if (slab === undefined) return;
    // Freeing the last entry empties the slab, but its headers stay as they are.
    const end = slab.fill;
    for (let unit = 0, units = 0; unit < end; unit += units) {
      const owner = slab.words[unit << 1] as number;
      units = unitsFor(slab.words[(unit << 1) + 1] as number);
      if (owner !== NO_OWNER) visit(owner, this.#ref(number, unit));
    }
  }

  /** True for a slab that is closed or belongs to one long entry. */
  isClosed(number: number): boolean {
    return this.#slabs[number] !== undefined && number !== this.#open;
  }

  /** A zero-copy view of the entry, valid until the entry is moved, replaced or freed. */
  view(ref: SlabRef): Uint8Array {
    const slab = this.#slabOf(ref);
    const at = this.#offset(ref) + HEADER_BYTES;
    return slab.bytes.subarray(at, at + (slab.words[(at >>> 2) - 1] as number));
  }

  /** An owned copy of the entry's first `length` bytes; all of them by default. */
  copy(ref: SlabRef, length: number = this.length(ref)): Uint8Array {
    const at = this.#offset(ref) + HEADER_BYTES;
    return this.#slabOf(ref).bytes.slice(at, at + length);
  }

  /**
   * Copies the words that hold the entry's first `length` bytes, without allocating a view. Returns the
   * number of bytes before the first word that changed in `target`.
   */
  read(ref: SlabRef, length: number, target: Uint32Array): number {
    const { words } = this.#slabOf(ref);
    const start = (this.#offset(ref) + HEADER_BYTES) >>> 2;
    const count = (length + 3) >>> 2;
    let same = 0;
    while (same < count && target[same] === words[start + same]) same++;
    for (let at = same; at < count; at++) target[at] = words[start + at] as number;
    return 4 * same;
  }

  length(ref: SlabRef): number {
    return this.#slabOf(ref).words[(this.#offset(ref) >>> 2) + 1] as number;
  }

  owner(ref: SlabRef): number {
    return this.#slabOf(ref).words[this.#offset(ref) >>> 2] as number;
  }

  setOwner(ref: SlabRef, owner: number): void {
    this.#slabOf(ref).words[this.#offset(ref) >>> 2] = owner;
  }

  equals(ref: SlabRef, key: Uint8Array): boolean {
    const slab = this.#slabOf(ref);
    const at = this.#offset(ref) + HEADER_BYTES;
    if (slab.words[(at >>> 2) - 1] !== key.length) return false;
    return matchLength(slab.bytes, at, key, 0, key.length) === key.length;
  }

  /** Compares the entry with `key`, skipping the first `from` bytes, which must be equal. */
  compare(ref: SlabRef, key: Uint8Array, from: number): number {
    const length = this.length(ref);
    return this.#order(ref, key, from, Math.min(length, key.length)) || length - key.length;
  }

  /** Compares the first `prefix` bytes of the entry and `key`. The entry must be that long. */
  comparePrefix(ref: SlabRef, key: Uint8Array, prefix: number): number {
    const end = Math.min(prefix, key.length);
    return this.#order(ref, key, 0, end) || prefix - end;
  }

  /** Compares the bytes [from, end) of the entry and `key`. */
  #order(ref: SlabRef, key: Uint8Array, from: number, end: number): number {
    const { bytes } = this.#slabOf(ref);
    const start = this.#offset(ref) + HEADER_BYTES;
    const at = from + matchLength(bytes, start + from, key, from, end - from);
    return at < end ? (bytes[start + at] as number) - (key[at] as number) : 0;
  }

  /** The entry's byte at `offset`; -1 after its end. */
  byteAt(ref: SlabRef, offset: number): number {
    const slab = this.#slabOf(ref);
    const at = this.#offset(ref) + HEADER_BYTES;
    return offset < (slab.words[(at >>> 2) - 1] as number)
      ? (slab.bytes[at + offset] as number)
      : -1;
  }

  /** The common prefix length of two entries, capped at `max`. The first `min` bytes match. */
  commonPrefix(a: SlabRef, b: SlabRef, min = 0, max: number = this.length(a)): number {
    const aAt = this.#offset(a) + HEADER_BYTES + min;
    const bAt = this.#offset(b) + HEADER_BYTES + min;
    const length = Math.min(max, this.length(a), this.length(b)) - min;
    return min + matchLength(this.#slabOf(a).bytes, aAt, this.#slabOf(b).bytes, bAt, length);
  }

  /** Reads a big-endian u32 at `from`, zero-padded past the end of the entry. */
  word(ref: SlabRef, from: number): number {
    const slab = this.#slabOf(ref);
    const at = this.#offset(ref) + HEADER_BYTES;
    return bigEndianWord(slab.bytes, at + from, at + (slab.words[(at >>> 2) - 1] as number));
  }

  checkInvariants(): void {
    let [closedBytes, liveUnits] = [0, 0];
    for (const [number, slab] of this.#slabs.entries()) {
      if (slab === undefined) continue;
      let live = 0;
      this.forEachIn(number, (_, ref) => {
        live += unitsFor(this.length(ref));
      });
      assert(live === slab.live, 'slab: the count of live units must match the entries');
      assert(slab.fill <= slab.units, 'slab: the fill must not exceed the capacity');
      liveUnits += live;
      if (number === this.#open) continue;
      closedBytes += slab.bytes.length;
      assert(live > 0, 'slab: a closed slab must be released when it is empty');
      assert(
        this.#isSparse(slab) === slab.sparseAt >= 0,
        'slab: exactly the sparse slabs must be in the sparse list',
      );
    }
    assert(closedBytes === this.#closedBytes, 'slabs: closedBytes must match the closed slabs');
    assert(liveUnits === this.#liveUnits, 'slabs: the live units must match the slabs');
    for (const [at, number] of this.#sparse.entries()) {
      assert(
        this.#slabs[number]?.sparseAt === at,
        'slabs: sparseAt must be the position in the sparse list',
      );
    }
  }

  #reserve(units: number): SlabRef {
    if (this.#isLarge(units)) {
      const slab = new Slab(units << UNIT_SHIFT, true);
      slab.fill = units;
      slab.live = units;
      this.#closedBytes += slab.bytes.length;
      return this.#ref(this.#adopt(slab), 0);
    }
    const slab = this.#openSlab(units);
    const ref = this.#ref(this.#open, slab.fill);
    slab.fill += units;
    slab.live += units;
    return ref;
  }

  /** Returns the open slab, first opening a new one if `units` do not fit. */
  #openSlab(units: number): Slab {
    const open = this.#slabs[this.#open];
    if (open !== undefined && open.fill + units <= open.units) return open;
    const closed = this.#open;
    const fresh = this.#spare ?? new Slab(this.slabBytes, false);
    this.#spare = undefined;
    this.#open = this.#adopt(fresh);
    if (open !== undefined) {
      this.#closedBytes += this.slabBytes;
      this.#reclassifyClosed(closed, open);
    }
    return fresh;
  }

  /** Releases a closed slab if it is empty, or lists it if it is sparse. */
  #reclassifyClosed(number: number, slab: Slab): void {
    if (slab.live === 0) {
      this.#release(number, slab);
    } else if (slab.sparseAt === NOT_SPARSE && this.#isSparse(slab)) {
      slab.sparseAt = this.#sparse.length;
      this.#sparse.push(number);
    }
  }

  #release(number: number, slab: Slab): void {
    this.#closedBytes -= slab.bytes.length;
    this.#slabs[number] = undefined;
    this.#freeNumbers.push(number);
    if (slab.sparseAt !== NOT_SPARSE) {
      const last = defined(this.#sparse.pop(), 'slabs: the sparse list must not be empty');
      if (last !== number) {
        this.#sparse[slab.sparseAt] = last;
        (this.#slabs[last] as Slab).sparseAt = slab.sparseAt;
      }
      slab.sparseAt = NOT_SPARSE;
    }
    if (slab.isLong) return;
    slab.fill = 0;
    this.#spare ??= slab;
  }

  #adopt(slab: Slab): number {
    const number = this.#freeNumbers.pop() ?? this.#slabs.length;
    assert(
      number < 2 ** (32 - this.#slabShift) - 1,
      'slabs: the slab number must fit in a reference',
    );
    this.#slabs[number] = slab;
    return number;
  }

  #isSparse(slab: Slab): boolean {
    return slab.live < this.#sparseBelow * slab.units;
  }

  #isLarge(units: number): boolean {
    return units > (this.#unitMask + 1) >>> 2;
  }

  #ref(number: number, unit: number): SlabRef {
    return ((number << this.#slabShift) | unit) >>> 0;
  }

  #slabOf(ref: SlabRef): Slab {
    return this.#slabs[ref >>> this.#slabShift] as Slab;
  }

  #offset(ref: SlabRef): number {
    return (ref & this.#unitMask) << UNIT_SHIFT;
  }
}

/** Reads a big-endian u32 at `at`, treating bytes from `end` on as zero. */
export function bigEndianWord(bytes: Uint8Array, at: number, end: number): number {
  if (at + 4 <= end) {
    return (
      (((bytes[at] as number) << 24) |
        ((bytes[at + 1] as number) << 16) |
        ((bytes[at + 2] as number) << 8) |
        (bytes[at + 3] as number)) >>>
      0
    );
  }
  let word = 0;
  for (let i = at; i < at + 4; i++) word = (word << 8) | (i < end ? (bytes[i] as number) : 0);
  return word >>> 0;
}

function unitsFor(length: number): number {
  return (HEADER_BYTES + length + 7) >>> UNIT_SHIFT;
}
