/**
 * A node and its children at one moment, which can be read over many turns while the tree changes.
 * Taking it copies only references, since nodes are immutable.
 */
import { sortInSlices } from '../base/sliced-sort.ts';
import type { Steps } from '../base/steps.ts';
import { type NodeView, shown, type V2Node } from './node.ts';
import { childOf, isHidden } from './paths.ts';
import type { V2Tree } from './tree.ts';

export interface ListingOptions {
  /** Lists the whole subtree, not only the direct children. */
  readonly isRecursive: boolean;
  readonly isSorted: boolean;
  readonly nowNs: bigint;
}

export interface ListedNode {
  readonly node: NodeView;
  /** 0 for the node that was asked for. */
  readonly depth: number;
}

interface Children {
  readonly names: readonly string[];
  readonly nodes: readonly V2Node[];
}

/** A directory whose children are being visited. */
interface Cursor extends Children {
  readonly path: string;
  /** The positions of the children that are left. */
  readonly positions: Iterator<number, undefined>;
}

export class Listing {
  readonly #path: string;
  readonly #node: V2Node;
  readonly #options: ListingOptions;
  /** Of each listed directory that has any. */
  readonly #children = new Map<string, Children>();

  /** Throws as {@link V2Tree.get} does. */
  constructor(tree: V2Tree, path: string, options: ListingOptions) {
    this.#path = path;
    this.#node = tree.get(path);
    this.#options = options;
    const directories = this.#node.isDirectory ? [path] : [];
    for (const directory of directories) {
      const children = tree.childrenOf(directory);
      if (children.size === 0) continue;
      const [names, nodes] = [[...children.keys()], [...children.values()]];
      this.#children.set(directory, { names, nodes });
      if (!options.isRecursive) break;
      nodes.forEach(({ isDirectory }, at) => {
        const name = names[at] as string;
        if (isDirectory && !isHidden(name)) directories.push(childOf(directory, name));
      });
    }
  }

  /**
   * Yields the nodes, except hidden ones, each directory before its children. Yields undefined
   * between the slices of a long sort. It does not recurse, since etcd's trees have any depth.
   */
  *nodes(): Generator<ListedNode | undefined, void, undefined> {
    const { nowNs } = this.#options;
    yield { node: shown(this.#path, this.#node, nowNs), depth: 0 };
    const cursors = this.#children.size === 0 ? [] : [yield* this.#open(this.#path)];
    for (let cursor = cursors.at(-1); cursor !== undefined; cursor = cursors.at(-1)) {
      const at = cursor.positions.next().value;
      if (at === undefined) {
        cursors.pop();
        continue;
      }
      const [name, node] = [cursor.names[at] as string, cursor.nodes[at] as V2Node];
      if (isHidden(name)) continue;
      const path = childOf(cursor.path, name);
      yield { node: shown(path, node, nowNs), depth: cursors.length };
      if (node.isDirectory && this.#children.has(path)) cursors.push(yield* this.#open(path));
    }
  }

  *#open(path: string): Steps<Cursor> {
    const { names, nodes } = this.#children.get(path) as Children;
    if (!this.#options.isSorted) return { path, names, nodes, positions: names.keys() };
    const sorted = yield* sortInSlices([...names.keys()], {
      of: (at) => names[at] as string,
      compare: (a, b) => (a < b ? -1 : 1),
    });
    return { path, names, nodes, positions: sorted.values() };
  }
}
