/**
 * The index's per-key metadata: one fixed-size record per slot (see `slot.ts`), stored in pages.
 */
import { assert } from '../../base/assert.ts';
import { NO_REF, type SlabRef } from '../../base/byte-slabs.ts';
import type { Revision } from '../../base/ids.ts';
import { RecordPage } from './record-page.ts';
import { type HistoryNode, NO_NODE } from './revision-history.ts';
import type { RevisionTag } from './revision-tag.ts';
import type { Slot } from './slot.ts';

const PAGE_SHIFT = 12;
const PAGE_SLOTS = 2 ** PAGE_SHIFT;
/** A slot number must fit in 31 bits: a tree leaf packs it into a uint32 with a flag bit. */
const SLOTS_MAX = 2 ** 31;
/** Size of a slot's record: three float64 and six uint32 fields. */
const SLOT_BYTES = 48;
const SLOT_NUMBERS = SLOT_BYTES / 8;
const SLOT_WORDS = SLOT_BYTES / 4;
/** Terminates a linked list of slots: a hash chain or the free list. */
export const NO_NEXT = 0xffff_ffff;

/** A page of slots. Its methods take the row number from {@link rowOf}. */
export class SlotPage extends RecordPage {
  constructor() {
    super(PAGE_SLOTS, SLOT_BYTES);
    for (let row = 0; row < PAGE_SLOTS; row++) this.setKey(row, NO_REF);
  }

  modMain(row: number): Revision {
    return this.numbers[row * SLOT_NUMBERS] as number;
  }

  setModMain(row: number, main: Revision): void {
    this.numbers[row * SLOT_NUMBERS] = main;
  }

  createMain(row: number): Revision {
    return this.numbers[row * SLOT_NUMBERS + 1] as number;
  }

  setCreateMain(row: number, main: Revision): void {
    this.numbers[row * SLOT_NUMBERS + 1] = main;
  }

  version(row: number): number {
    return this.numbers[row * SLOT_NUMBERS + 2] as number;
  }

  setVersion(row: number, version: number): void {
    this.numbers[row * SLOT_NUMBERS + 2] = version;
  }

  /** Sub-revision and tombstone flag of the newest revision, see `revision-tag.ts`. */
  modTag(row: number): RevisionTag {
    return this.words[row * SLOT_WORDS + 6] as number;
  }

  setModTag(row: number, tag: RevisionTag): void {
    this.words[row * SLOT_WORDS + 6] = tag;
  }

  /** The reference to the key's bytes in `ByteSlabs`; NO_REF while the slot is free. */
  key(row: number): SlabRef {
    return this.words[row * SLOT_WORDS + 7] as number;
  }

  setKey(row: number, ref: SlabRef): void {
    this.words[row * SLOT_WORDS + 7] = ref;
  }

  /** The head of the key's list in `RevisionHistory`. In a free slot, it links the free list. */
  older(row: number): HistoryNode {
    return this.words[row * SLOT_WORDS + 8] as number;
  }

  setOlder(row: number, node: HistoryNode): void {
    this.words[row * SLOT_WORDS + 8] = node;
  }

  /** The next slot in the same bucket of the hash table. */
  next(row: number): Slot {
    return this.words[row * SLOT_WORDS + 9] as number;
  }

  setNext(row: number, slot: Slot): void {
    this.words[row * SLOT_WORDS + 9] = slot;
  }

  /** Hash of the key. */
  hash(row: number): number {
    return this.words[row * SLOT_WORDS + 10] as number;
  }

  setHash(row: number, hash: number): void {
    this.words[row * SLOT_WORDS + 10] = hash;
  }

  /** Length of the newest encoded KeyValue. */
  rowBytes(row: number): number {
    return this.words[row * SLOT_WORDS + 11] as number;
  }

  setRowBytes(row: number, bytes: number): void {
    this.words[row * SLOT_WORDS + 11] = bytes;
  }
}

export function rowOf(slot: Slot): number {
  return slot & (PAGE_SLOTS - 1);
}

export class SlotColumns {
  readonly #pages: SlotPage[] = [];
  #firstFree = NO_NEXT;
  #used = 0;

  /** The number of allocated slots. */
  get used(): number {
    return this.#used;
  }

  /** The exclusive upper bound of all slot numbers, allocated or free. */
  get end(): number {
    return this.#pages.length * PAGE_SLOTS;
  }

  get bytesUsed(): number {
    return this.end * SLOT_BYTES;
  }

  page(slot: Slot): SlotPage {
    return this.#pages[slot >>> PAGE_SHIFT] as SlotPage;
  }

  allocate(): Slot {
    if (this.#firstFree === NO_NEXT) this.#addPage();
    const slot = this.#firstFree;
    const page = this.page(slot);
    this.#firstFree = page.older(rowOf(slot));
    page.setOlder(rowOf(slot), NO_NODE);
    this.#used++;
    return slot;
  }

  free(slot: Slot): void {
    const page = this.page(slot);
    assert(page.key(rowOf(slot)) !== NO_REF, 'columns: a slot must not be freed twice');
    page.setKey(rowOf(slot), NO_REF);
    page.setOlder(rowOf(slot), this.#firstFree);
    this.#firstFree = slot;
    this.#used--;
  }

  #addPage(): void {
    const first = this.end;
    assert(first + PAGE_SLOTS <= SLOTS_MAX, 'columns: slots must not exceed SLOTS_MAX');
    const page = new SlotPage();
    for (let row = 0; row < PAGE_SLOTS; row++) page.setOlder(row, first + row + 1);
    page.setOlder(PAGE_SLOTS - 1, this.#firstFree);
    this.#firstFree = first;
    this.#pages.push(page);
  }
}
