/** The columns that the index keeps of each slot, in pages of fixed size. */
import { assert } from '../../base/assert.ts';
import { NO_REF, type SlabRef } from '../../base/byte-slabs.ts';
import type { Revision } from '../../base/ids.ts';
import { RecordPage } from './record-page.ts';
import { type HistoryNode, NO_NODE } from './revision-history.ts';
import type { RevisionTag } from './revision-tag.ts';
import type { Slot } from './slot.ts';

const PAGE_SHIFT = 12;
const PAGE_SLOTS = 2 ** PAGE_SHIFT;
/** Slots share a 32-bit word with one flag bit in the leaves of the tree. */
const SLOTS_MAX = 2 ** 31;
/** Bytes of a slot's record: three numbers and six words. */
const SLOT_BYTES = 48;
const SLOT_NUMBERS = SLOT_BYTES / 8;
const SLOT_WORDS = SLOT_BYTES / 4;
/** The end of a chain of slots. */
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

  /** The key's bytes; NO_REF while the slot is free. */
  key(row: number): SlabRef {
    return this.words[row * SLOT_WORDS + 7] as number;
  }

  setKey(row: number, ref: SlabRef): void {
    this.words[row * SLOT_WORDS + 7] = ref;
  }

  /** Newest of the older revisions; while the slot is free, the next free slot. */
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

  /** Slots handed out and not freed. */
  get used(): number {
    return this.#used;
  }

  /** Slots are numbers below this. */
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
    assert(page.key(rowOf(slot)) !== NO_REF, 'columns: slot freed twice');
    page.setKey(rowOf(slot), NO_REF);
    page.setOlder(rowOf(slot), this.#firstFree);
    this.#firstFree = slot;
    this.#used--;
  }

  #addPage(): void {
    const first = this.end;
    assert(first + PAGE_SLOTS <= SLOTS_MAX, 'columns: out of slots');
    const page = new SlotPage();
    for (let row = 0; row < PAGE_SLOTS; row++) page.setOlder(row, first + row + 1);
    page.setOlder(PAGE_SLOTS - 1, this.#firstFree);
    this.#firstFree = first;
    this.#pages.push(page);
  }
}
