/**
 * The in-memory key index: all keys with their uncompacted revisions, in byte order. It allocates
 * no object, string or promise per key. See `index/README.md` for its components.
 */

import { assert } from '../base/assert.ts';
import { ByteSlabs, type SlabRef } from '../base/byte-slabs.ts';
import { compareBytes, keySuccessor } from '../base/bytes.ts';
import type { Revision } from '../base/ids.ts';
import { runSteps, type Steps } from '../base/steps.ts';
import { checkIndex } from './index/check-index.ts';
import { type Compaction, KeyCompactor } from './index/key-compactor.ts';
import { KeyTree } from './index/key-tree.ts';
import { type CompactionReport, type RowSizeObserver } from './index/observers.ts';
import type { KeySpan, RevisionPair, StoredRevision } from './index/positions.ts';
import type { VisitRevision } from './index/revision-history.ts';
import { NO_NODE, RevisionHistory } from './index/revision-history.ts';
import { digestOf, isTombstone, type RevisionTag, subOf, tagOf } from './index/revision-tag.ts';
import { isKeyOwner, keyOwner, ownerNumber } from './index/slab-owner.ts';
import { NO_SLOT, type Slot } from './index/slot.ts';
import { rowOf, SlotColumns } from './index/slot-columns.ts';
import { hashOf, PREFETCHED_KEYS, SlotTable } from './index/slot-table.ts';
import { SupersededBytes } from './index/superseded-bytes.ts';
import { loadTree } from './index/tree-loader.ts';

export type { CompactionReport, KeySpan, RevisionPair, RowSizeObserver, Slot, StoredRevision };
export { NO_SLOT, PREFETCHED_KEYS };

/** Columns of a new key's only revision. */
interface FirstRevision {
  readonly main: Revision;
  readonly tag: RevisionTag;
  readonly createMain: Revision;
  readonly version: number;
}

export interface KeyIndexOptions {
  /** Bytes per slab of keys, a power of two. */
  readonly slabBytes?: number;
}

/** Maximum number of sparse key slabs that one compaction slice cleans. */
const CLEANED_SLABS_MAX = 4;

export class KeyIndex {
  readonly superseded: SupersededBytes = new SupersededBytes();
  /** The revisions of the keyless rows that `--bump-revision` has written, in ascending order. */
  readonly keylessRevisions: Revision[] = [];
  sizes: RowSizeObserver | undefined;
  readonly #columns: SlotColumns = new SlotColumns();
  readonly #history: RevisionHistory = new RevisionHistory();
  readonly #slabs: ByteSlabs;
  readonly #tree: KeyTree;
  readonly #table: SlotTable;
  readonly #compactor: KeyCompactor = new KeyCompactor(this.#columns, this.#history);
  /** The last key looked up, and its result. Reset when a key is added or removed. */
  #lastKey: Uint8Array | undefined;
  #lastSlot: Slot = NO_SLOT;
  #lastHash = 0;
  /** While true, the tree is empty, and keys are found only by the hash table. */
  #isLoading = false;
  #liveDigest = 0;

  constructor(options: KeyIndexOptions = {}) {
    this.#slabs = new ByteSlabs({
      ...options,
      moved: (owner, from, to) => this.#moved(owner, from, to),
    });
    this.#tree = new KeyTree(this.#slabs, this.#columns);
    this.#table = new SlotTable(this.#slabs, this.#columns);
  }

  /** Keys whose newest revision is not a tombstone. */
  get liveKeys(): number {
    return this.#tree.liveKeys;
  }

  /**
   * A 32-bit sum over the live keys and their mod revisions, which compactions and restarts do not
   * change. Members of different versions compare it, so neither it nor `hashOf` may change.
   */
  get liveDigest(): number {
    return this.#liveDigest >>> 0;
  }

  /** Number of keys in the index: live keys, and deleted keys that are not compacted yet. */
  get heldKeys(): number {
    return this.#columns.used;
  }

  /** Number of revisions in the index, over all keys. */
  get heldRevisions(): number {
    return this.#columns.used + this.#history.used;
  }

  /** Bytes held by columns, tree, hash table and key slabs. */
  get bytesUsed(): number {
    const parts = [this.#columns, this.#history, this.#tree, this.#table, this.#slabs];
    return parts.reduce((sum, { bytesUsed }) => sum + bytesUsed, 0);
  }

  /**
   * The slot of `key`, live or tombstone; NO_SLOT if it is not in the index. The last lookup is
   * cached by object identity, since a write usually follows, so the bytes of `key` must not
   * change.
   */
  find(key: Uint8Array): Slot {
    if (key === this.#lastKey) return this.#lastSlot;
    this.#lastHash = hashOf(key);
    this.#lastSlot = this.#table.find(key, this.#lastHash) ?? this.#findInTree(key);
    this.#lastKey = key;
    return this.#lastSlot;
  }

  /**
   * Records a put at (main, sub), which must be newer than all of the key's revisions. Copies the
   * key.
   */
  put(key: Uint8Array, main: Revision, sub: number): Slot {
    const slot = this.find(key);
    const tag = tagOf(sub, false);
    if (slot === NO_SLOT) return this.#insert(key, { main, tag, createMain: main, version: 1 });
    const page = this.#columns.page(slot);
    const row = rowOf(slot);
    if (isTombstone(page.modTag(row))) {
      this.#seekSlot(slot);
      this.#tree.setLive(true, main);
      page.setCreateMain(row, main);
    }
    page.setVersion(row, page.version(row) + 1);
    this.#setNewest(slot, main, tag);
    return slot;
  }

  /** Records a delete of a live slot. */
  tombstone(slot: Slot, main: Revision, sub: number): void {
    assert(this.isLive(slot), 'index: the key to delete must be live');
    this.#seekSlot(slot);
    this.#tree.setLive(false, main);
    const page = this.#columns.page(slot);
    const row = rowOf(slot);
    page.setCreateMain(row, 0);
    page.setVersion(row, 0);
    this.#setNewest(slot, main, tagOf(sub, true));
  }

  /**
   * Speeds up the {@link restore} of many keys into a new index. Until {@link finishLoading} is done,
   * only `reserve`, `prefetch`, `restore` and the methods that take a slot may be used.
   */
  startLoading(): void {
    assert(this.#columns.end === 0, 'index: the index must be empty before it is loaded');
    this.#isLoading = true;
  }

  /** Prepares for the next `count` revisions of a load. */
  *reserve(count: number): Steps {
    yield* this.#table.reserve(count);
  }

  /** Speeds up the next lookups of up to {@link PREFETCHED_KEYS} keys. Changes no result. */
  prefetch(keys: readonly Uint8Array[]): void {
    this.#table.prefetch(keys);
  }

  *finishLoading(): Steps {
    if (!this.#isLoading) return;
    this.#isLoading = false;
    yield* loadTree(this.#tree, this.#slabs, this.#columns);
  }

  /** Adds a revision read back from disk; called in ascending (main, sub) order. */
  restore(key: Uint8Array, revision: StoredRevision): Slot {
    const { main, tombstone } = revision;
    const tag = tagOf(revision.sub, tombstone);
    const createMain = tombstone ? 0 : revision.createMain;
    const version = tombstone ? 0 : revision.version;
    const slot = this.find(key);
    if (slot === NO_SLOT) return this.#insert(key, { main, tag, createMain, version });
    const page = this.#columns.page(slot);
    const row = rowOf(slot);
    if (!this.#isLoading && isTombstone(page.modTag(row)) !== tombstone) {
      this.#seekSlot(slot);
      this.#tree.setLive(!tombstone, main);
    }
    page.setCreateMain(row, createMain);
    page.setVersion(row, version);
    this.#setNewest(slot, main, tag);
    return slot;
  }

  isLive(slot: Slot): boolean {
    return !isTombstone(this.#columns.page(slot).modTag(rowOf(slot)));
  }

  modMain(slot: Slot): Revision {
    return this.#columns.page(slot).modMain(rowOf(slot));
  }

  modSub(slot: Slot): number {
    return subOf(this.#columns.page(slot).modTag(rowOf(slot)));
  }

  /** Main revision that created the key; 0 for a tombstone. */
  createMain(slot: Slot): Revision {
    return this.#columns.page(slot).createMain(rowOf(slot));
  }

  /** Number of puts since the key was created; 0 for a tombstone. */
  version(slot: Slot): number {
    return this.#columns.page(slot).version(rowOf(slot));
  }

  /** Length of the key's newest encoded KeyValue, as the writer has set it. */
  rowBytes(slot: Slot): number {
    return this.#columns.page(slot).rowBytes(rowOf(slot));
  }

  /** The same for the key's revision `main`, which the index must have. */
  rowBytesAt(slot: Slot, main: Revision): number {
    if (main === this.modMain(slot)) return this.rowBytes(slot);
    const older = this.#columns.page(slot).older(rowOf(slot));
    return this.#history.rowBytes(this.#history.find(older, main));
  }

  /** To be called once for each revision, after it is added. */
  setRowBytes(slot: Slot, bytes: number): void {
    if (!this.isLive(slot)) this.superseded.add(this.modMain(slot), bytes, true);
    this.sizes?.adding(slot, bytes);
    this.#columns.page(slot).setRowBytes(rowOf(slot), bytes);
  }

  /** An owned copy of the key. */
  key(slot: Slot): Uint8Array {
    return this.#slabs.copy(this.#keyRef(slot));
  }

  /** The key, valid until the index changes. */
  keyView(slot: Slot): Uint8Array {
    return this.#slabs.view(this.#keyRef(slot));
  }

  /** In separate short loops, the CPU overlaps the cache misses. */
  keyLengths(slots: readonly Slot[]): number[] {
    return slots.map((slot) => this.#keyRef(slot)).map((ref) => this.#slabs.length(ref));
  }

  /** See `ByteSlabs.read`. */
  readKey(slot: Slot, length: number, target: Uint32Array): number {
    return this.#slabs.read(this.#keyRef(slot), length, target);
  }

  /**
   * The change that wrote the slot's value as of `revision`; undefined when it had none or was
   * deleted then.
   */
  at(slot: Slot, revision: Revision): RevisionPair | undefined {
    const page = this.#columns.page(slot);
    const row = rowOf(slot);
    let main = page.modMain(row);
    let tag = page.modTag(row);
    if (main > revision) {
      const node = this.#history.find(page.older(row), revision);
      if (node === NO_NODE) return undefined;
      main = this.#history.main(node);
      tag = this.#history.tag(node);
    }
    return isTombstone(tag) ? undefined : { main, sub: subOf(tag) };
  }

  /** The newest revision up to `revision` at which the key was put or deleted. */
  changeAt(slot: Slot, revision: Revision): Revision | undefined {
    if (this.modMain(slot) <= revision) return this.modMain(slot);
    const node = this.#history.find(this.#columns.page(slot).older(rowOf(slot)), revision);
    return node === NO_NODE ? undefined : this.#history.main(node);
  }

  /** Visits the key's revisions up to `revision`, from new to old. False if `visit` stops that with false. */
  everyRevision(slot: Slot, revision: Revision, visit: VisitRevision): boolean {
    const main = this.modMain(slot);
    if (main <= revision && !visit(main, !this.isLive(slot), this.rowBytes(slot))) return false;
    return this.#history.every(this.#columns.page(slot).older(rowOf(slot)), revision, visit);
  }

  /** The number of visits that {@link visitOlderRevisions} makes. */
  get historyCapacity(): number {
    return this.#history.capacity;
  }

  /** Visits every revision that is not the newest of its key now, and Infinity for each free node. */
  visitOlderRevisions(visit: (main: Revision, sub: number) => void): Steps {
    return this.#history.visitNodes(visit);
  }

  /** Live keys in the span, in O(log n). */
  countLive(span: KeySpan): number {
    return Math.max(this.#rank(span.end) - this.#rank(span.start), 0);
  }

  /** Up to `limit` live slots of the span in key order (limit 0 = all), after the first `skip`. */
  liveSlots(span: KeySpan, limit: number, skip = 0): Slot[] {
    const slotsMax = limit > 0 ? limit : Infinity;
    return this.#tree.slots(span, { slotsMax, changedAfter: Infinity, withLive: true, skip });
  }

  /**
   * The span's first `slotsMax` slots that may have been live at `revision`, in key order or from the
   * end. It skips tombstones, except those near a key that has been created or deleted since.
   */
  slotsAt(span: KeySpan, revision: Revision, slotsMax: number, isDescending: boolean): Slot[] {
    return this.#tree.slots(span, {
      slotsMax,
      changedAfter: revision,
      withLive: true,
      isDescending,
    });
  }

  /**
   * Counts the keys that were live at `revision`, in proportion to the creates and deletes since
   * then. Each step checks `keysMax` keys. The index may change between steps.
   */
  *countAt({ start, end }: KeySpan, revision: Revision, keysMax: number): Steps<number> {
    const filter = { slotsMax: keysMax, changedAfter: revision, withLive: false };
    for (let count = 0, from = start; ; yield) {
      const rest = { start: from, end };
      const slots = this.#tree.changedAt > revision ? this.#tree.slots(rest, filter) : [];
      for (const slot of slots) {
        if (this.modMain(slot) <= revision) continue;
        count += Number(this.at(slot, revision) !== undefined) - Number(this.isLive(slot));
      }
      if (slots.length < keysMax) return count + this.countLive(rest);
      from = keySuccessor(this.key(slots.at(-1) as Slot));
      count += this.countLive({ start: rest.start, end: from });
    }
  }

  /**
   * Visits up to `keysMax` slots of the span in key order, including tombstones. Returns the key to
   * continue from, undefined when the span is done. `visit` must not change the index.
   */
  walk(span: KeySpan, keysMax: number, visit: (slot: Slot) => void): Uint8Array | undefined {
    if (span.end !== undefined && compareBytes(span.start, span.end) >= 0) return undefined;
    const end = span.end === undefined ? NO_SLOT : this.#slotFrom(span.end);
    let slot = this.#slotFrom(span.start);
    for (let visited = 0; slot !== end; visited++) {
      if (visited >= keysMax) return this.key(slot);
      visit(slot);
      this.#tree.advance();
      slot = this.#tree.current();
    }
    return undefined;
  }

  /**
   * Runs one slice of a compaction at `compactRev`, starting at the key `from`. For each key it
   * removes all revisions <= compactRev except the newest, and that one too if it is a tombstone
   * with main < compactRev. It reports each removed revision, and frees keys that have none left
   * (`freed` is called before the slot is reused).
   *
   * Stops after `keysMax` keys or `keysMax` removed revisions, possibly in the middle of a key.
   * Returns the key to continue from, or undefined at the end. The index may change between slices,
   * and lookups at revisions >= compactRev are correct throughout.
   */
  compact(
    compactRev: Revision,
    slice: { from: Uint8Array; keysMax: number },
    report: CompactionReport,
  ): Uint8Array | undefined {
    assert(slice.keysMax > 0, 'index: keysMax must be positive');
    const { removed } = report;
    const compaction: Compaction = { compactRev, budget: slice.keysMax, removedBytes: 0, removed };
    const empty: Slot[] = [];
    let slot = this.#slotFrom(slice.from);
    for (let visited = 0; slot !== NO_SLOT && visited < slice.keysMax; visited++) {
      const compacted = this.#compactor.compact(slot, compaction);
      if (compaction.removedBytes > 0) this.sizes?.compacted(slot, compaction.removedBytes);
      compaction.removedBytes = 0;
      if (compacted === 'unfinished') break;
      if (compacted === 'empty') empty.push(slot);
      this.#tree.advance();
      slot = this.#tree.current();
    }
    const next = slot === NO_SLOT ? undefined : this.key(slot);
    for (const emptied of empty) {
      report.freed(emptied);
      this.#remove(emptied);
    }
    for (let cleaned = 0; cleaned < CLEANED_SLABS_MAX && this.#slabs.clean(); cleaned++);
    return next;
  }

  checkInvariants(): void {
    const [slabs, table, tree] = [this.#slabs, this.#table, this.#tree];
    checkIndex(
      { slabs, table, tree, columns: this.#columns, history: this.#history },
      this.liveDigest,
    );
  }

  /** The fallback for a key with too many hash collisions. It finishes a bulk load early. */
  #findInTree(key: Uint8Array): Slot {
    if (this.#isLoading) runSteps(this.finishLoading());
    return this.#tree.seek(key);
  }

  /** `key` must be the one that was looked up last. */
  #insert(key: Uint8Array, first: FirstRevision): Slot {
    // Reclaim the space that compaction freed before allocating a new slab.
    if (this.#slabs.growth(key.length) > 0) this.#slabs.clean();
    const slot = this.#columns.allocate();
    const page = this.#columns.page(slot);
    const row = rowOf(slot);
    page.setKey(row, this.#slabs.store(keyOwner(slot), key));
    page.setModMain(row, first.main);
    page.setModTag(row, first.tag);
    page.setCreateMain(row, first.createMain);
    page.setVersion(row, first.version);
    if (!this.#isLoading) {
      this.#tree.seek(key);
      this.#tree.insert(slot, !isTombstone(first.tag), first.main);
    }
    this.#table.add(slot, this.#lastHash);
    this.#liveDigest = (this.#liveDigest + digestOf(this.#lastHash, first.main, first.tag)) | 0;
    this.#lastKey = undefined;
    return slot;
  }

  /** Makes (main, tag) the key's newest revision, and pushes the previous one onto its history. */
  #setNewest(slot: Slot, main: Revision, tag: RevisionTag): void {
    const page = this.#columns.page(slot);
    const row = rowOf(slot);
    const before = page.modMain(row);
    const beforeTag = page.modTag(row);
    const isNewer = main > before || (main === before && subOf(tag) > subOf(beforeTag));
    assert(isNewer, 'index: the revisions of a key must ascend');
    page.setOlder(row, this.#history.push(page.older(row), before, beforeTag, page.rowBytes(row)));
    if (!isTombstone(beforeTag)) this.superseded.add(main, page.rowBytes(row));
    page.setModMain(row, main);
    page.setModTag(row, tag);
    const hash = page.hash(row);
    const change = digestOf(hash, main, tag) - digestOf(hash, before, beforeTag);
    this.#liveDigest = (this.#liveDigest + change) | 0;
  }

  #remove(slot: Slot): void {
    this.#seekSlot(slot);
    this.#tree.remove();
    this.#table.remove(slot);
    this.#lastKey = undefined;
    this.#slabs.free(this.#keyRef(slot));
    this.#columns.free(slot);
  }

  #keyRef(slot: Slot): SlabRef {
    return this.#columns.page(slot).key(rowOf(slot));
  }

  /** Moves the cursor to `slot`. In a range delete or a compaction, that often needs no search. */
  #seekSlot(slot: Slot): void {
    if (this.#tree.advanceTo(slot)) return;
    const found = this.#tree.seek(this.keyView(slot));
    assert(found === slot, 'index: an allocated slot must be found by its key');
  }

  /** Moves the cursor to the first key >= `key`, live or not, and returns its slot. */
  #slotFrom(key: Uint8Array): Slot {
    this.#tree.seek(key);
    return this.#tree.current();
  }

  /** Live keys below `key`; all if it is undefined. */
  #rank(key: Uint8Array | undefined): number {
    if (key === undefined) return this.liveKeys;
    this.#tree.seek(key);
    return this.#tree.rank();
  }

  /** Updates the reference to a key or separator that the slabs have relocated. */
  #moved(owner: number, from: SlabRef, to: SlabRef): void {
    if (isKeyOwner(owner)) {
      const slot = ownerNumber(owner);
      this.#columns.page(slot).setKey(rowOf(slot), to);
    } else {
      this.#tree.separatorMoved(owner, from, to);
    }
  }
}
