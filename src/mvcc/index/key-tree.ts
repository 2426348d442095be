/**
 * B+tree of slots in key order. Inner nodes store the number of live keys under each child, so a
 * count or finding the n-th live key takes O(log n). Each node also knows the last revision that
 * changed that number, so a read of a past revision checks only the leaves that have changed since.
 *
 * Changes apply at the cursor, which `seek` positions. Separators are separate slab entries:
 * truncated, and independent of the keys they were derived from.
 *
 * Deletion is lazy, and maintains the fill invariant: two adjacent siblings together hold more than
 * MERGE_MAX entries, and only a root leaf may be empty.
 */
import { assert } from '../../base/assert.ts';
import type { ByteSlabs, SlabRef } from '../../base/byte-slabs.ts';
import type { Revision } from '../../base/ids.ts';
import type { KeySpan } from './positions.ts';
import { NO_SLOT, type Slot } from './slot.ts';
import type { SlotColumns } from './slot-columns.ts';
import { FANOUT, type NodeId } from './sorted-nodes.ts';
import { InnerNodes, LeafNodes, leafEntry, liveOf, slotOf } from './tree-nodes.ts';
import { type SlotFilter, TreeWalk } from './tree-walk.ts';

/** Two adjacent siblings are merged if together they have at most this many entries. */
const MERGE_MAX = FANOUT / 2;
/** Maximum height, including leaves. Enough for all possible slots even with quarter-full nodes. */
const HEIGHT_MAX = 12;

export class KeyTree {
  readonly #slabs: ByteSlabs;
  readonly #leaves: LeafNodes;
  readonly #inner: InnerNodes;
  #root: NodeId;
  /** Levels of inner nodes above the leaves. */
  #height = 0;
  /** The cursor: the node and position on each level, leaf first. */
  readonly #node: Uint32Array = new Uint32Array(HEIGHT_MAX);
  readonly #at: Uint32Array = new Uint32Array(HEIGHT_MAX);
  /** Whether the cursor is valid. Splits and merges invalidate it. */
  #isCursorValid = false;
  readonly #bounds = { low: new Uint32Array(HEIGHT_MAX), high: new Uint32Array(HEIGHT_MAX) };

  constructor(slabs: ByteSlabs, columns: SlotColumns) {
    this.#slabs = slabs;
    this.#leaves = new LeafNodes(slabs, columns);
    this.#inner = new InnerNodes(slabs);
    this.#root = this.#leaves.allocate();
  }

  get bytesUsed(): number {
    return this.#leaves.bytesUsed + this.#inner.bytesUsed;
  }

  get liveKeys(): number {
    return this.#height === 0 ? this.#leaves.live(this.#root) : this.#inner.live(this.#root);
  }

  /** No key was created or deleted after this revision. */
  get changedAt(): Revision {
    return this.#nodesOn(this.#height).changedAt(this.#root);
  }

  /** Moves the cursor to `key`, or to its insertion point. Returns its slot or NO_SLOT. */
  seek(key: Uint8Array): Slot {
    let node = this.#root;
    for (let level = this.#height; level > 0; level--) {
      const at = this.#inner.childFor(node, key);
      this.#node[level] = node;
      this.#at[level] = at;
      node = this.#inner.child(node, at);
    }
    const found = this.#leaves.search(node, key);
    this.#node[0] = node;
    this.#at[0] = found >= 0 ? found : ~found;
    this.#isCursorValid = true;
    return found >= 0 ? slotOf(this.#leaves.entry(node, found)) : NO_SLOT;
  }

  /** The slot at the cursor, or the next one if the cursor is past its leaf; NO_SLOT at the end. */
  current(): Slot {
    if (!this.#settle()) return NO_SLOT;
    return slotOf(this.#leaves.entry(this.#node[0] as NodeId, this.#at[0] as number));
  }

  advance(): void {
    this.#at[0] = (this.#at[0] as number) + 1;
  }

  /**
   * Moves the cursor to `slot` if that is the current or the next one. Returns false otherwise, or
   * if the cursor is invalid. After false, the caller must `seek`.
   */
  advanceTo(slot: Slot): boolean {
    if (!this.#isCursorValid) return false;
    if (this.current() === slot) return true;
    this.advance();
    return this.current() === slot;
  }

  /** Number of live keys before the cursor. */
  rank(): number {
    let rank = this.#leaves.live(this.#node[0] as NodeId, this.#at[0] as number);
    for (let level = 1; level <= this.#height; level++) {
      rank += this.#inner.live(this.#node[level] as NodeId, this.#at[level] as number);
    }
    return rank;
  }

  /** The slots of `span` that `filter` selects. */
  slots({ start, end }: KeySpan, filter: SlotFilter): Slot[] {
    const { low, high } = this.#bounds;
    this.seek(start);
    if ((filter.skip ?? 0) > 0) this.#seekLive(this.rank() + (filter.skip ?? 0));
    low.set(this.#at);
    if (end === undefined) high.fill(FANOUT);
    else {
      this.seek(end);
      high.set(this.#at);
    }
    const nodes = { leaves: this.#leaves, inner: this.#inner };
    return new TreeWalk(nodes, this.#bounds, filter).run(this.#root, this.#height);
  }

  /** Marks the key that the last `seek` found as live or deleted, and updates the live counts. */
  setLive(live: boolean, revision: Revision): void {
    const leaf = this.#node[0] as NodeId;
    const at = this.#at[0] as number;
    const entry = this.#leaves.entry(leaf, at);
    assert((liveOf(entry) === 1) !== live, 'tree: the key must change between live and deleted');
    this.#leaves.setEntry(leaf, at, leafEntry(slotOf(entry), live));
    this.#leaves.noteChange(leaf, revision);
    this.#addLive(live ? 1 : -1, revision);
  }

  /** Inserts a slot at the cursor. The last seek must have been for its key, and have missed. */
  insert(slot: Slot, live: boolean, revision: Revision): void {
    let leaf = this.#node[0] as NodeId;
    let at = this.#at[0] as number;
    this.#isCursorValid = false;
    this.#leaves.noteChange(leaf, revision);
    this.#addLive(live ? 1 : 0, revision);
    if (this.#leaves.count(leaf) < FANOUT) {
      this.#leaves.insert(leaf, at, leafEntry(slot, live));
      return;
    }
    const left = leaf;
    const right = this.#leaves.allocate();
    const middle = this.#splitAt(0);
    this.#leaves.moveTail(left, middle, right);
    if (at >= middle) {
      leaf = right;
      at -= middle;
    }
    this.#leaves.insert(leaf, at, leafEntry(slot, live));
    this.#leaves.refresh(left);
    this.#leaves.refresh(right);
    const separator = this.#separatorOf(left, right);
    this.#addChild(1, { separator, child: right, live: this.#leaves.live(right) });
  }

  /**
   * Appends a rightmost leaf during a bulk load. The existing leaves must be full, and the keys of
   * `entries` must be sorted and greater than every key in the tree. None has changed after `revision`.
   */
  appendLeaf(entries: Uint32Array, revision: Revision): void {
    let last = this.#root;
    for (let level = this.#height; level > 0; level--) {
      this.#node[level] = last;
      this.#at[level] = this.#inner.count(last) - 1;
      last = this.#inner.child(last, this.#at[level] as number);
    }
    this.#isCursorValid = false;
    const leaf = this.#leaves.count(last) === 0 ? last : this.#leaves.allocate();
    this.#leaves.fill(leaf, entries);
    this.#leaves.noteChange(leaf, revision);
    if (leaf === last) return;
    const live = this.#leaves.live(leaf);
    this.#addLive(live, revision);
    this.#addChild(1, { separator: this.#separatorOf(last, leaf), child: leaf, live });
  }

  /** Removes the slot that the last `seek` found. Its key must already be marked as deleted. */
  remove(): void {
    const leaf = this.#node[0] as NodeId;
    const at = this.#at[0] as number;
    assert(liveOf(this.#leaves.entry(leaf, at)) === 0, 'tree: a live key must not be removed');
    this.#leaves.remove(leaf, at);
    for (let level = 0; level < this.#height && this.#rebalance(level); level++)
      this.#isCursorValid = false;
    while (this.#height > 0 && this.#inner.count(this.#root) === 1) {
      const only = this.#inner.child(this.#root, 0);
      this.#inner.free(this.#root);
      this.#root = only;
      this.#height--;
    }
  }

  /** Updates the reference to a separator key after `ByteSlabs` has moved its bytes. */
  separatorMoved(owner: number, from: SlabRef, to: SlabRef): void {
    this.#inner.separatorMoved(owner, from, to);
  }

  /** Checks every node, and calls `visit` for each slot in key order. */
  checkInvariants(visit: (slot: Slot, live: boolean, changedAt: Revision) => void): void {
    const counted = { leaves: 0, inner: 0 };
    this.#check(this.#root, this.#height, { low: undefined, high: undefined }, (node, level) => {
      if (level > 0) {
        counted.inner++;
        return;
      }
      counted.leaves++;
      for (let at = 0; at < this.#leaves.count(node); at++) {
        const entry = this.#leaves.entry(node, at);
        visit(slotOf(entry), liveOf(entry) === 1, this.#leaves.changedAt(node));
      }
    });
    assert(counted.leaves === this.#leaves.used, 'tree: every allocated leaf must be in the tree');
    assert(
      counted.inner === this.#inner.used,
      'tree: every allocated inner node must be in the tree',
    );
    assert(
      this.#height === 0 || this.#inner.count(this.#root) > 1,
      'tree: an inner root must have at least two children',
    );
  }

  /** Moves the cursor to the next leaf if it is past the last entry of the current one. */
  #settle(): boolean {
    if ((this.#at[0] as number) < this.#leaves.count(this.#node[0] as NodeId)) return true;
    let level = 1;
    for (; level <= this.#height; level++) {
      const next = (this.#at[level] as number) + 1;
      if (next >= this.#inner.count(this.#node[level] as NodeId)) continue;
      this.#at[level] = next;
      break;
    }
    if (level > this.#height) return false;
    for (; level > 0; level--) {
      const child = this.#inner.child(this.#node[level] as NodeId, this.#at[level] as number);
      this.#node[level - 1] = child;
      this.#at[level - 1] = 0;
    }
    return true;
  }

  /** Moves the cursor past the first `rank` live keys, or to the end. */
  #seekLive(rank: number): void {
    let [node, left] = [this.#root, rank];
    for (let level = this.#height; level > 0; level--) {
      let at = 0;
      while (at < this.#inner.count(node) - 1 && left >= this.#inner.liveAt(node, at))
        left -= this.#inner.liveAt(node, at++);
      this.#node[level] = node;
      this.#at[level] = at;
      node = this.#inner.child(node, at);
    }
    let at = 0;
    while (at < this.#leaves.count(node) && left > 0)
      left -= liveOf(this.#leaves.entry(node, at++));
    this.#node[0] = node;
    this.#at[0] = at;
  }

  #nodesOn(level: number): LeafNodes | InnerNodes {
    return level === 0 ? this.#leaves : this.#inner;
  }

  /** Records a change of the live count, at `revision`, in the inner nodes above the cursor. */
  #addLive(delta: number, revision: Revision): void {
    for (let level = 1; level <= this.#height; level++) {
      this.#inner.addLive(this.#node[level] as NodeId, this.#at[level] as number, delta);
      this.#inner.noteChange(this.#node[level] as NodeId, revision);
    }
  }

  /**
   * The split point for the full node on `level`. A new rightmost entry gets a node of its own, so
   * that ascending inserts produce full nodes.
   */
  #splitAt(level: number): number {
    const newAt = (this.#at[level] as number) + (level === 0 ? 0 : 1);
    if (newAt < FANOUT) return FANOUT / 2;
    const parent = this.#node[level + 1] as NodeId;
    const isLast =
      level === this.#height || (this.#at[level + 1] as number) === this.#inner.count(parent) - 1;
    return isLast ? FANOUT : FANOUT / 2;
  }

  /** Stores and returns the shortest key that is > all keys in `left` and <= all in `right`. */
  #separatorOf(left: NodeId, right: NodeId): SlabRef {
    const below = this.#leaves.keyRef(this.#leaves.entry(left, this.#leaves.count(left) - 1));
    const above = this.#leaves.keyRef(this.#leaves.entry(right, 0));
    const length = this.#slabs.commonPrefix(below, above) + 1;
    return this.#slabs.store(0, this.#slabs.copy(above, length));
  }

  /**
   * Inserts a child after the cursor on `level`, and moves its live count out of its left sibling.
   */
  #addChild(level: number, below: { separator: SlabRef; child: NodeId; live: number }): void {
    if (level > this.#height) {
      this.#growRoot(below);
      return;
    }
    const node = this.#node[level] as NodeId;
    const at = (this.#at[level] as number) + 1;
    this.#inner.addLive(node, at - 1, -below.live);
    if (this.#inner.count(node) < FANOUT) {
      this.#inner.insertChild(node, at, below);
      return;
    }
    const right = this.#inner.allocate();
    const middle = this.#splitAt(level);
    this.#inner.moveTail(node, middle, right);
    if (at >= middle) this.#inner.insertChild(right, at - middle, below);
    else this.#inner.insertChild(node, at, below);
    this.#inner.refresh(node);
    this.#inner.refresh(right);
    const separator = this.#inner.entry(right, 0);
    this.#addChild(level + 1, { separator, child: right, live: this.#inner.live(right) });
  }

  #growRoot(below: { separator: SlabRef; child: NodeId; live: number }): void {
    const live = this.liveKeys;
    const root = this.#inner.allocate();
    const sibling = this.#nodesOn(this.#height).changedAt(below.child);
    this.#inner.noteChange(root, Math.max(this.changedAt, sibling));
    this.#inner.insertChild(root, 0, { separator: 0, child: this.#root, live });
    this.#inner.insertChild(root, 1, below);
    this.#root = root;
    this.#height++;
    assert(this.#height < HEIGHT_MAX, 'tree: the height must be below HEIGHT_MAX');
  }

  /** Restores the fill invariant on `level` after a removal. True if the parent lost an entry. */
  #rebalance(level: number): boolean {
    const nodes = this.#nodesOn(level);
    const node = this.#node[level] as NodeId;
    const parent = this.#node[level + 1] as NodeId;
    let at = this.#at[level + 1] as number;
    if (nodes.count(node) === 0) {
      nodes.free(node);
      this.#dropChild(parent, at);
      return true;
    }
    const siblings = this.#inner.count(parent);
    for (;;) {
      if (at > 0 && this.#shouldMerge(level, parent, at)) this.#merge(level, parent, --at);
      else if (this.#shouldMerge(level, parent, at + 1)) this.#merge(level, parent, at);
      else return this.#inner.count(parent) < siblings;
    }
  }

  /** Whether the child at `at` exists, and is small enough to be merged with its left sibling. */
  #shouldMerge(level: number, parent: NodeId, at: number): boolean {
    if (at >= this.#inner.count(parent)) return false;
    const nodes = this.#nodesOn(level);
    const left = nodes.count(this.#inner.child(parent, at - 1));
    return left + nodes.count(this.#inner.child(parent, at)) <= MERGE_MAX;
  }

  #dropChild(parent: NodeId, at: number): void {
    // A first child has no separator, so removing it frees the separator of the second child.
    if (this.#inner.count(parent) > 1) {
      this.#slabs.free(this.#inner.entry(parent, Math.max(at, 1)));
    }
    this.#inner.remove(parent, at);
  }

  /** Merges the child at `at` + 1 into the one at `at`. */
  #merge(level: number, parent: NodeId, at: number): void {
    const left = this.#inner.child(parent, at);
    const right = this.#inner.child(parent, at + 1);
    const separator = this.#inner.entry(parent, at + 1);
    this.#inner.addLive(parent, at, this.#inner.liveAt(parent, at + 1));
    this.#inner.remove(parent, at + 1);
    if (level === 0) {
      this.#slabs.free(separator);
      this.#leaves.moveTail(right, 0, left);
      this.#leaves.refresh(left);
      this.#leaves.free(right);
      return;
    }
    const seam = this.#inner.count(left);
    this.#inner.setEntry(right, 0, separator);
    this.#inner.moveTail(right, 0, left);
    this.#inner.refresh(left);
    this.#inner.free(right);
    // The children at `seam - 1` and `seam` have just become siblings, and may need merging too.
    if (this.#shouldMerge(level - 1, left, seam)) this.#merge(level - 1, left, seam - 1);
  }

  /**
   * Checks the subtree of `node`, whose keys must be in [low, high). Returns its live key count.
   */
  #check(
    node: NodeId,
    level: number,
    span: { low: Uint8Array | undefined; high: Uint8Array | undefined },
    seen: (node: NodeId, level: number) => void,
  ): number {
    seen(node, level);
    const nodes = this.#nodesOn(level);
    const count = nodes.count(node);
    assert(count > 0 || (level === 0 && this.#height === 0), 'tree: only a root leaf may be empty');
    nodes.checkNode(node);
    const first = level === 0 ? 0 : 1;
    if (count > first) {
      const low = nodes.keyRef(nodes.entry(node, first));
      const high = nodes.keyRef(nodes.entry(node, count - 1));
      const aboveLow = span.low === undefined || this.#slabs.compare(low, span.low, 0) >= 0;
      const belowHigh = span.high === undefined || this.#slabs.compare(high, span.high, 0) < 0;
      assert(aboveLow && belowHigh, "tree: a node's keys must be between its separators");
    }
    if (level === 0) return this.#leaves.live(node);
    for (let at = 0; at < count; at++) {
      const low = at === 0 ? span.low : this.#slabs.view(this.#inner.entry(node, at));
      const high = at + 1 === count ? span.high : this.#slabs.view(this.#inner.entry(node, at + 1));
      const child = this.#inner.child(node, at);
      const live = this.#check(child, level - 1, { low, high }, seen);
      const isKnown = this.#nodesOn(level - 1).changedAt(child) <= nodes.changedAt(node);
      assert(isKnown, "tree: a node must know of its children's changes");
      assert(live === this.#inner.liveAt(node, at), 'tree: a live count must match its subtree');
      const small = at > 0 && this.#shouldMerge(level - 1, node, at);
      assert(!small, 'tree: small neighbours must have been merged');
    }
    return this.#inner.live(node);
  }
}
