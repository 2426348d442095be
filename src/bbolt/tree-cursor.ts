/** A cursor in a B+tree, stored as the path from the root to a leaf. */
import { assert } from '../base/assert.ts';
import { equalBytes } from '../base/bytes.ts';
import { BboltError } from './bbolt-error.ts';
import type { TreeNode } from './tree-node.ts';

/**
 * A bbolt branch has at least two children, so no valid tree is this deep. A deeper path means a
 * cycle, and throws BBOLT_DEPTH.
 */
export const TREE_DEPTH_MAX = 40;

/** Loads the nodes of one B+tree: the root, or any other node by its page ID. */
export interface Tree {
  root(): TreeNode;
  node(id: number): TreeNode;
}

interface Step {
  readonly node: TreeNode;
  index: number;
  /** Exclusive upper bound of the node's keys; undefined when there is none. */
  readonly upper: Uint8Array | undefined;
}

/**
 * Iterates a tree's rows in key order. It checks that each node's keys are within the range given
 * by its parent, that only a root leaf is empty, and that all leaves have the same depth. So no
 * node is visited twice, and even in a corrupt file the work is bounded by the page count. After a
 * call throws, the cursor is unpositioned.
 */
export class TreeCursor {
  readonly #tree: Tree;
  /** The path from the root to a leaf; empty when the cursor is unpositioned. */
  readonly #path: Step[] = [];
  /** The depth of the leaves; 0 until the first leaf is reached. */
  #depth = 0;

  /** A new cursor is unpositioned: call `first`, `last` or `seek`. */
  constructor(tree: Tree) {
    this.#tree = tree;
  }

  /** The leaf of the current row; undefined if the cursor is unpositioned. */
  get leaf(): TreeNode | undefined {
    return this.#path.at(-1)?.node;
  }

  /** The row's index in its leaf. */
  get index(): number {
    return this.#path.at(-1)?.index ?? 0;
  }

  first(): void {
    this.#descend(() => 0);
  }

  last(): void {
    this.#descend((node) => node.count - 1);
  }

  /** Goes to the first row whose key is not less than `key`. */
  seek(key: Uint8Array): void {
    this.#descend((node) => {
      const index = node.lowerBound(key);
      if (node.isLeaf) return index;
      const isExact = index < node.count && equalBytes(node.key(index), key);
      return isExact ? index : Math.max(0, index - 1);
    });
    // If all keys in this leaf are less than `key`, continue with the next leaf.
    const leaf = this.#path.at(-1);
    if (leaf !== undefined && leaf.index >= leaf.node.count) this.advance(0);
  }

  /** Advances by `rows` within the leaf, or to the first row of the next leaf if it runs out. */
  advance(rows: number): void {
    const leaf = this.#path.at(-1);
    if (leaf === undefined) return;
    leaf.index += rows;
    if (leaf.index < leaf.node.count) return;
    this.#path.pop();
    for (let step = this.#path.at(-1); step !== undefined; step = this.#path.at(-1)) {
      if (++step.index < step.node.count) {
        this.#toLeaf(() => 0);
        return;
      }
      this.#path.pop();
    }
  }

  checkInvariants(): void {
    for (const [depth, { node, index }] of this.#path.entries()) {
      assert(index >= 0 && index < node.count, 'each index of the path must be within its node');
      assert(
        node.isLeaf === (depth === this.#path.length - 1),
        'the last node of the path, and no other, must be a leaf',
      );
    }
  }

  #descend(choose: (node: TreeNode) => number): void {
    this.#path.length = 0;
    const root = this.#tree.root();
    if (root.count === 0) return;
    this.#path.push({ node: root, index: choose(root), upper: undefined });
    this.#toLeaf(choose);
  }

  /** Goes from the last node of the path down to a leaf. */
  #toLeaf(choose: (node: TreeNode) => number): void {
    const path = this.#path.splice(0);
    for (let step = path.at(-1); step !== undefined && !step.node.isLeaf;) {
      if (path.length >= TREE_DEPTH_MAX) {
        throw new BboltError('BBOLT_DEPTH', `the B+tree is more than ${TREE_DEPTH_MAX} pages deep`);
      }
      step = this.#childOf(step, choose);
      path.push(step);
    }
    if (this.#depth === 0) this.#depth = path.length;
    if (path.length !== this.#depth) {
      throw new BboltError(
        'BBOLT_DEPTH',
        `the B+tree is unbalanced: it has leaves at depths ${path.length} and ${this.#depth}`,
      );
    }
    this.#path.push(...path);
  }

  #childOf(step: Step, choose: (node: TreeNode) => number): Step {
    const { node: parent, index } = step;
    const upper = index + 1 < parent.count ? parent.key(index + 1) : step.upper;
    const node = this.#tree.node(parent.child(index));
    if (node.count === 0)
      throw new BboltError('BBOLT_PAGE_HEADER', 'a branch page points to an empty leaf page');
    node.checkRange(parent.key(index), upper);
    return { node, index: choose(node), upper };
  }
}
