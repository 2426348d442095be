/**
 * Older revisions of all keys: one list per key, from new to old, in pages of typed arrays.
 *
 * Each node also has a jump further down its list, laid out as in Myers' random-access stack
 * ("An applicative random-access stack", 1983): a push costs O(1) and a search O(log n). Without
 * it, bringing a watcher up to date on one hot key would be quadratic. Jumps nest: between a
 * node and its jump's target, no jump leads beyond that target.
 */
import { assert } from '../../base/assert.ts';
import type { Revision } from '../../base/ids.ts';
import type { Steps } from '../../base/steps.ts';
import { inSteps } from './in-steps.ts';
import { RecordPage } from './record-page.ts';
import type { RevisionTag } from './revision-tag.ts';
import { isTombstone, subOf } from './revision-tag.ts';

export type VisitRevision = (main: Revision, isTombstone: boolean, rowBytes: number) => boolean;

export type HistoryNode = number;
export const NO_NODE: HistoryNode = 0xffff_ffff;

const PAGE_SHIFT = 12;
const PAGE_NODES = 2 ** PAGE_SHIFT;
const ROW_MASK = PAGE_NODES - 1;
/** Size of a node's record: one float64 and four uint32 fields. */
const NODE_BYTES = 24;
const NODE_NUMBERS = NODE_BYTES / 8;
const NODE_WORDS = NODE_BYTES / 4;
/** A node's rank and its row's size share a word. A size above 64 MiB loses its low bits. */
const RANK_BITS = 5;
export const EXACT_BYTES_MAX: number = 2 ** 26;
const LARGE_UNIT_BYTES = 64;

class HistoryPage extends RecordPage {
  constructor() {
    super(PAGE_NODES, NODE_BYTES);
  }

  main(row: number): Revision {
    return this.numbers[row * NODE_NUMBERS] as number;
  }

  setMain(row: number, main: Revision): void {
    this.numbers[row * NODE_NUMBERS] = main;
  }

  tag(row: number): RevisionTag {
    return this.words[row * NODE_WORDS + 2] as number;
  }

  setTag(row: number, tag: RevisionTag): void {
    this.words[row * NODE_WORDS + 2] = tag;
  }

  /** The node of the next older revision. In a free node, this field links the free list. */
  next(row: number): HistoryNode {
    return this.words[row * NODE_WORDS + 3] as number;
  }

  setNext(row: number, node: HistoryNode): void {
    this.words[row * NODE_WORDS + 3] = node;
  }

  jump(row: number): HistoryNode {
    return this.words[row * NODE_WORDS + 4] as number;
  }

  setJump(row: number, node: HistoryNode): void {
    this.words[row * NODE_WORDS + 4] = node;
  }

  /** The node's jump skips 2^(rank + 1) - 2 nodes, unless a compaction has cleared it. */
  rank(row: number): number {
    return (this.words[row * NODE_WORDS + 5] as number) & (2 ** RANK_BITS - 1);
  }

  rowBytes(row: number): number {
    const size = (this.words[row * NODE_WORDS + 5] as number) >>> RANK_BITS;
    return size < EXACT_BYTES_MAX ? size : (size - EXACT_BYTES_MAX) * LARGE_UNIT_BYTES;
  }

  setRankAndBytes(row: number, rank: number, bytes: number): void {
    const size = bytes < EXACT_BYTES_MAX ? bytes : EXACT_BYTES_MAX + bytes / LARGE_UNIT_BYTES;
    this.words[row * NODE_WORDS + 5] = (size << RANK_BITS) | rank;
  }
}

export class RevisionHistory {
  readonly #pages: HistoryPage[] = [];
  #firstFree = NO_NODE;
  #used = 0;

  /** Number of stored revisions, over all keys. */
  get used(): number {
    return this.#used;
  }

  get bytesUsed(): number {
    return this.#pages.length * PAGE_NODES * NODE_BYTES;
  }

  main(node: HistoryNode): Revision {
    return this.#page(node).main(node & ROW_MASK);
  }

  tag(node: HistoryNode): RevisionTag {
    return this.#page(node).tag(node & ROW_MASK);
  }

  next(node: HistoryNode): HistoryNode {
    return this.#page(node).next(node & ROW_MASK);
  }

  rowBytes(node: HistoryNode): number {
    return this.#page(node).rowBytes(node & ROW_MASK);
  }

  /** See `KeyIndex.everyRevision`. */
  every(head: HistoryNode, revision: Revision, visit: VisitRevision): boolean {
    for (let node = this.find(head, revision); node !== NO_NODE; node = this.next(node)) {
      if (!visit(this.main(node), isTombstone(this.tag(node)), this.rowBytes(node))) return false;
    }
    return true;
  }

  /** Used and free nodes. Pages are never released. */
  get capacity(): number {
    return this.#pages.length * PAGE_NODES;
  }

  /** Visits all nodes in the order of their memory, also free ones, whose revision is Infinity. */
  visitNodes(visit: (main: Revision, sub: number) => void): Steps {
    return inSteps(0, this.capacity, (from, to) => {
      for (let node = from; node < to; node++) visit(this.main(node), subOf(this.tag(node)));
    });
  }

  /** Prepends a revision to the list at `head` (NO_NODE if empty). Returns the new head. */
  push(head: HistoryNode, main: Revision, tag: RevisionTag, rowBytes: number): HistoryNode {
    if (this.#firstFree === NO_NODE) this.#addPage();
    const node = this.#firstFree;
    const page = this.#page(node);
    const row = node & ROW_MASK;
    this.#firstFree = page.next(row);
    this.#used++;
    page.setMain(row, main);
    page.setTag(row, tag);
    page.setNext(row, head);
    const jump = this.#jumpFor(head);
    page.setJump(row, jump);
    page.setRankAndBytes(row, jump === head ? 0 : this.#rank(head) + 1, rowBytes);
    return node;
  }

  /** The newest node of the list with main <= `revision`, or NO_NODE. */
  find(head: HistoryNode, revision: Revision): HistoryNode {
    let node = head;
    while (node !== NO_NODE && this.main(node) > revision) {
      const jump = this.#jump(node);
      node = jump !== NO_NODE && this.main(jump) > revision ? jump : this.next(node);
    }
    return node;
  }

  /**
   * Returns the oldest node with main > `revision`, or NO_NODE, and clears every jump to a node
   * after it. The nodes after it may then be unlinked.
   */
  cutBefore(head: HistoryNode, revision: Revision): HistoryNode {
    let last = NO_NODE;
    let node = head;
    while (node !== NO_NODE && this.main(node) > revision) {
      last = node;
      const jump = this.#jump(node);
      if (jump !== NO_NODE && this.main(jump) > revision) {
        node = jump;
      } else {
        // Jump pointers nest, so this search visits every node that jumps to `revision` or older.
        node = this.next(node);
        this.#page(last).setJump(last & ROW_MASK, NO_NODE);
      }
    }
    return last;
  }

  /**
   * Unlinks and frees the successor of `node`. No newer node may have a jump pointer past `node`.
   */
  dropNext(node: HistoryNode): void {
    const page = this.#page(node);
    page.setNext(node & ROW_MASK, this.drop(page.next(node & ROW_MASK)));
    page.setJump(node & ROW_MASK, NO_NODE);
  }

  /** Frees the head of a list. Returns the new head, or NO_NODE if the list is now empty. */
  drop(head: HistoryNode): HistoryNode {
    const page = this.#page(head);
    const rest = page.next(head & ROW_MASK);
    page.setMain(head & ROW_MASK, Infinity);
    page.setNext(head & ROW_MASK, this.#firstFree);
    this.#firstFree = head;
    this.#used--;
    return rest;
  }

  /** Checks one list, which must be strictly older than (main, tag); returns its length. */
  checkList(head: HistoryNode, main: Revision, tag: RevisionTag): number {
    const open: HistoryNode[] = [];
    let length = 0;
    let newerMain = main;
    let newerTag = tag;
    for (let node = head; node !== NO_NODE; node = this.next(node)) {
      const older = this.main(node) < newerMain || this.tag(node) >>> 1 < newerTag >>> 1;
      assert(
        this.main(node) <= newerMain && older,
        'history: the revisions of a list must descend',
      );
      newerMain = this.main(node);
      newerTag = this.tag(node);
      while (open.at(-1) === node) open.pop();
      const jump = this.#jump(node);
      if (jump !== NO_NODE) {
        const outer = open.at(-1);
        assert(
          outer === undefined || !this.#isAfter(outer, jump),
          'history: jumps must nest, not cross',
        );
        open.push(jump);
      }
      length++;
    }
    assert(open.length === 0, 'history: a jump must lead to a later node of the same list');
    return length;
  }

  /** Whether `node` has an older revision than `mark`, and so comes later in their list. */
  #isAfter(mark: HistoryNode, node: HistoryNode): boolean {
    if (mark === node) return false;
    const order = this.main(node) - this.main(mark);
    return order < 0 || (order === 0 && this.tag(node) < this.tag(mark));
  }

  /**
   * The jump target for a node that is prepended to `head`. If the next two jumps from `head` are
   * equally long, it is the target of the second; otherwise it is `head`.
   */
  #jumpFor(head: HistoryNode): HistoryNode {
    if (head === NO_NODE) return NO_NODE;
    const near = this.#jump(head);
    if (near === NO_NODE) return head;
    const far = this.#jump(near);
    return far !== NO_NODE && this.#rank(head) === this.#rank(near) ? far : head;
  }

  #jump(node: HistoryNode): HistoryNode {
    return this.#page(node).jump(node & ROW_MASK);
  }

  #rank(node: HistoryNode): number {
    return this.#page(node).rank(node & ROW_MASK);
  }

  #page(node: HistoryNode): HistoryPage {
    return this.#pages[node >>> PAGE_SHIFT] as HistoryPage;
  }

  #addPage(): void {
    const first = this.#pages.length * PAGE_NODES;
    assert(first + PAGE_NODES < NO_NODE, 'history: node numbers must stay below NO_NODE');
    const page = new HistoryPage();
    for (let row = 0; row < PAGE_NODES; row++) {
      page.setMain(row, Infinity);
      page.setNext(row, first + row + 1);
    }
    page.setNext(PAGE_NODES - 1, NO_NODE);
    this.#firstFree = first;
    this.#pages.push(page);
  }
}
