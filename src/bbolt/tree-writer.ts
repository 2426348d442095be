/**
 * Bulk-loads a B+tree bottom-up from sorted rows. A node is written as soon as the next row does
 * not fit, so only one node per level is in memory. The layout depends only on the sizes of keys
 * and values.
 *
 * A leaf consists of one or more whole leaves of `EtcdLayout`. Joining leaves never takes more
 * pages, so the tree is no larger than etcd's, whatever the sizes of the rows.
 */
import { defined } from '../base/assert.ts';
import { copyBytes } from '../base/bytes.ts';
import { EtcdLayout, FILL } from './etcd-layout.ts';
import { type DraftKind, NodeDraft } from './node-draft.ts';

/** Receives the finished nodes of a tree. */
export interface NodeOutput {
  /** Takes ownership of the node, and returns the number of its first page. */
  write(node: NodeDraft): number;
}

/** Leaves are joined up to about this many pages, to reduce their padding; see `#leafMayGrowTo`. */
const PACKED_LEAF_PAGES = 16;
/** A leaf of this many pages always ends. That bounds the memory, and costs at most one page. */
const HUGE_LEAF_PAGES = 128;
/** bbolt's minimum: it would collapse a branch with a single child. */
const BRANCH_CHILDREN_MIN = 2;

interface BranchLevel {
  draft: NodeDraft;
  /** The latest child, kept out of `draft` so that the final child is never alone in a branch. */
  newest: { readonly key: Uint8Array; readonly child: number };
}

export class TreeWriter {
  readonly #output: NodeOutput;
  readonly #pageBytes: number;
  readonly #fillBytes: number;
  readonly #kind: DraftKind;
  readonly #etcdLayout: EtcdLayout;
  #leaf: NodeDraft;
  /** The unfinished branch node on each level of the tree, lowest level first. */
  readonly #levels: BranchLevel[] = [];

  constructor(options: { output: NodeOutput; pageBytes: number; kind: 'rows' | 'buckets' }) {
    this.#output = options.output;
    this.#pageBytes = options.pageBytes;
    this.#fillBytes = Math.floor(options.pageBytes * FILL);
    this.#kind = options.kind;
    this.#etcdLayout = new EtcdLayout(options.pageBytes);
    this.#leaf = new NodeDraft(options.kind);
  }

  /** Adds a row. Keeps the buffers until the row's leaf is written. */
  put(key: Uint8Array, value: Uint8Array): void {
    const isBoundary = this.#etcdLayout.add(key.length, value.length);
    if (
      (isBoundary && !this.#leafMayGrowTo(this.#leaf.bytesWith(key.length, value.length))) ||
      this.#leaf.bytes >= HUGE_LEAF_PAGES * this.#pageBytes
    ) {
      this.#addChild(0, this.#leaf.firstKey, this.#output.write(this.#leaf));
      this.#leaf = new NodeDraft(this.#kind);
    }
    this.#leaf.addRow(key, value);
  }

  /** Copies the buffers that {@link put} has kept. */
  copyKeptRows(): void {
    this.#leaf.copyRows();
  }

  /** The tree's leaf if it has only one, otherwise undefined. */
  get onlyLeaf(): NodeDraft | undefined {
    return this.#levels.length === 0 ? this.#leaf : undefined;
  }

  /** Writes the unfinished node of each level, the root last. Returns the root's page ID. */
  finish(): number {
    let node = this.#leaf;
    let page = this.#output.write(node);
    for (let level = 0; level < this.#levels.length; level++) {
      this.#addChild(level, node.firstKey, page);
      const { draft, newest } = defined(this.#levels[level], 'the tree must have this level');
      draft.addChild(newest.key, newest.child);
      node = draft;
      page = this.#output.write(node);
    }
    return page;
  }

  /**
   * Whether the leaf may grow to `bytes`, with a row at which etcd would begin a new leaf. A leaf
   * with overflow pages does so while much of it is padding; otherwise 4 kB values would occupy one
   * and a half times their size.
   */
  #leafMayGrowTo(bytes: number): boolean {
    const used = this.#leaf.bytes;
    const allocated = Math.ceil(used / this.#pageBytes) * this.#pageBytes;
    const isPadded = used > this.#pageBytes && used < FILL * allocated;
    return isPadded && bytes <= PACKED_LEAF_PAGES * this.#pageBytes;
  }

  #addChild(level: number, firstKey: Uint8Array, child: number): void {
    const branch = this.#levels[level];
    // Copy the key: it is kept for long, and a view could keep a large buffer alive.
    const key = copyBytes(firstKey);
    if (branch === undefined) {
      this.#levels.push({ draft: new NodeDraft('branch'), newest: { key, child } });
      return;
    }
    const { draft, newest } = branch;
    const isFull = draft.bytesWith(newest.key.length, 0) > this.#fillBytes;
    if (isFull && draft.count >= BRANCH_CHILDREN_MIN) {
      this.#addChild(level + 1, draft.firstKey, this.#output.write(draft));
      branch.draft = new NodeDraft('branch');
    }
    branch.draft.addChild(newest.key, newest.child);
    branch.newest = { key, child };
  }
}
