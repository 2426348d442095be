/**
 * The in-memory tree of v2 files and directories. Changes can be rolled back, so that requests can
 * be dry-run before they are committed.
 */
import { assert, defined } from '../base/assert.ts';
import { TreeError } from './errors.ts';
import {
  EMPTY_DIRECTORY,
  type ExpiryNs,
  NO_EXPIRY,
  type NodeView,
  shown,
  type V2Node,
} from './node.ts';
import { childOf, isHidden, nameOf, parentOf, ROOT, stepsTo } from './paths.ts';

export interface Listing {
  /** Lists the whole subtree, not only the direct children. */
  readonly isRecursive: boolean;
  readonly isSorted: boolean;
  readonly nowNs: bigint;
}

export class V2Tree {
  readonly #nodes = new Map<string, V2Node>([[ROOT, EMPTY_DIRECTORY]]);
  /** The child names of each non-empty directory. */
  readonly #names = new Map<string, Set<string>>();
  /** The expiration time of each node that has a TTL. */
  readonly #expirations = new Map<string, ExpiryNs>();
  /** During a dry run: the original node at each changed path, or undefined if there was none. */
  #undoLog: Map<string, V2Node | undefined> | undefined;

  /** The number of nodes, excluding the root. */
  get size(): number {
    return this.#nodes.size - 1;
  }

  find(path: string): V2Node | undefined {
    return this.#nodes.get(path);
  }

  /** Throws TreeError 100 or 104 for the first path component that is missing or is a file. */
  get(path: string): V2Node {
    const found = this.#nodes.get(path);
    if (found !== undefined) return found;
    for (const step of stepsTo(path)) {
      const node = this.#nodes.get(step);
      if (node === undefined) throw new TreeError(100, step);
      if (!node.isDirectory) throw new TreeError(104, step);
    }
    throw new TreeError(100, path);
  }

  /** The names of a directory's children, unsorted. */
  namesIn(path: string): ReadonlySet<string> {
    return this.#names.get(path) ?? NO_NAMES;
  }

  /** Returns a node and its children, except hidden ones. Throws as {@link get} does. */
  list(path: string, listing: Listing): NodeView {
    const node = this.get(path);
    const itself = shown(path, node, listing.nowNs);
    return node.isDirectory ? { ...itself, nodes: this.#listChildren(path, listing) } : itself;
  }

  hasEnded(nowNs: bigint): boolean {
    for (const expiresNs of this.#expirations.values()) if (expiresNs <= nowNs) return true;
    return false;
  }

  /** The paths of the nodes that have expired at `nowNs`, earliest first. */
  expiredPaths(nowNs: bigint): string[] {
    const expired = [...this.#expirations].filter(([, expiresNs]) => expiresNs <= nowNs);
    expired.sort(([a, aNs], [b, bNs]) => (aNs === bNs ? (a < b ? -1 : 1) : aNs < bNs ? -1 : 1));
    return expired.map(([path]) => path);
  }

  /** Inserts or replaces a node. Its parent need not exist yet. */
  put(path: string, node: V2Node): void {
    this.#recordUndo(path);
    this.#nodes.set(path, node);
    if (node.expiresNs === NO_EXPIRY) this.#expirations.delete(path);
    else this.#expirations.set(path, node.expiresNs);
    if (path === ROOT) return;
    const directory = parentOf(path);
    const names = this.#names.get(directory);
    if (names === undefined) this.#names.set(directory, new Set([nameOf(path)]));
    else names.add(nameOf(path));
  }

  /** Removes one node. The caller must remove its children. */
  remove(path: string): void {
    assert(path !== ROOT, 'the root must not be removed');
    if (!this.#nodes.has(path)) return;
    this.#recordUndo(path);
    this.#nodes.delete(path);
    this.#expirations.delete(path);
    const directory = parentOf(path);
    const names = this.#names.get(directory);
    names?.delete(nameOf(path));
    if (names?.size === 0) this.#names.delete(directory);
  }

  /** The paths of all descendants, parents before children. */
  below(directory: string): string[] {
    const found: string[] = [];
    const stack = [directory];
    for (let at = stack.pop(); at !== undefined; at = stack.pop()) {
      for (const name of this.namesIn(at)) {
        const path = childOf(at, name);
        found.push(path);
        stack.push(path);
      }
    }
    return found;
  }

  /**
   * Runs `change` and rolls it back. Returns its result, and the final node at each path that it
   * touched (undefined if deleted).
   */
  dryRun<T>(change: () => T): { result: T; touched: ReadonlyMap<string, V2Node | undefined> } {
    assert(this.#undoLog === undefined, 'dry runs must not nest');
    const undoLog = new Map<string, V2Node | undefined>();
    this.#undoLog = undoLog;
    try {
      const result = change();
      const touched = new Map([...undoLog.keys()].map((path) => [path, this.#nodes.get(path)]));
      return { result, touched };
    } finally {
      this.#undoLog = undefined;
      for (const [path, node] of undoLog) {
        if (node === undefined) this.remove(path);
        else this.put(path, node);
      }
    }
  }

  #recordUndo(path: string): void {
    if (this.#undoLog === undefined || this.#undoLog.has(path)) return;
    this.#undoLog.set(path, this.#nodes.get(path));
  }

  #listChildren(directory: string, listing: Listing): NodeView[] {
    const names = [...this.namesIn(directory)].filter((name) => !isHidden(name));
    if (listing.isSorted) names.sort();
    return names.map((name) => {
      const path = childOf(directory, name);
      if (listing.isRecursive) return this.list(path, listing);
      return shown(
        path,
        defined(this.#nodes.get(path), 'each name in a directory must have a node'),
        listing.nowNs,
      );
    });
  }
}

const NO_NAMES: ReadonlySet<string> = new Set();
