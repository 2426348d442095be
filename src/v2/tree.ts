/**
 * The in-memory tree of v2 files and directories. Changes can be rolled back, so that requests can
 * be dry-run before they are committed.
 */
import { assert } from '../base/assert.ts';
import { TreeError } from './errors.ts';
import { EMPTY_DIRECTORY, type ExpiryNs, NO_EXPIRY, type V2Node } from './node.ts';
import { childOf, nameOf, parentOf, ROOT, stepsTo } from './paths.ts';

export class V2Tree {
  readonly #nodes = new Map<string, V2Node>([[ROOT, EMPTY_DIRECTORY]]);
  /** The children of each non-empty directory, by name. */
  readonly #children = new Map<string, Map<string, V2Node>>();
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

  /** A directory's children by name, unsorted. */
  childrenOf(path: string): ReadonlyMap<string, V2Node> {
    return this.#children.get(path) ?? NO_CHILDREN;
  }

  /** The paths that have children, but are not directories. Only v3 writes cause them. */
  missingDirectories(): string[] {
    return [...this.#children.keys()].filter((path) => this.find(path)?.isDirectory !== true);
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
    this.#children.getOrInsertComputed(parentOf(path), () => new Map()).set(nameOf(path), node);
  }

  /** Removes one node. The caller must remove its children. */
  remove(path: string): void {
    assert(path !== ROOT, 'the root must not be removed');
    if (!this.#nodes.has(path)) return;
    this.#recordUndo(path);
    this.#nodes.delete(path);
    this.#expirations.delete(path);
    const directory = parentOf(path);
    const children = this.#children.get(directory);
    children?.delete(nameOf(path));
    if (children?.size === 0) this.#children.delete(directory);
  }

  /** The paths of all descendants, parents before children. */
  below(directory: string): string[] {
    const found: string[] = [];
    const stack = [directory];
    for (let at = stack.pop(); at !== undefined; at = stack.pop()) {
      for (const name of this.childrenOf(at).keys()) {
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
}

const NO_CHILDREN: ReadonlyMap<string, V2Node> = new Map();
