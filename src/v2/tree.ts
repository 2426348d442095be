/**
 * The tree of files and directories: looks nodes up, lists them, and changes them one by one. A
 * change can be taken back, so that requests are tried before the cluster has agreed to them.
 */
import { assert, defined } from '../base/assert.ts';
import { TreeError } from './errors.ts';
import {
  EMPTY_DIRECTORY,
  type ExpiryNs,
  type ShownNode,
  STAYS,
  shown,
  type V2Node,
} from './node.ts';
import { childOf, isHidden, nameOf, parentOf, ROOT, stepsTo } from './paths.ts';

export interface Listing {
  /** With all that is below, not only with what lies directly in a directory. */
  readonly isRecursive: boolean;
  readonly isSorted: boolean;
  readonly nowNs: bigint;
}

export class V2Tree {
  readonly #nodes = new Map<string, V2Node>([[ROOT, EMPTY_DIRECTORY]]);
  /** Names in each directory that has any. */
  readonly #names = new Map<string, Set<string>>();
  /** Nodes that do not stay. */
  readonly #ending = new Map<string, ExpiryNs>();
  /** While something is tried: what each changed path had before, undefined for nothing. */
  #former: Map<string, V2Node | undefined> | undefined;

  /** Nodes without the root. */
  get size(): number {
    return this.#nodes.size - 1;
  }

  find(path: string): V2Node | undefined {
    return this.#nodes.get(path);
  }

  /** Throws TreeError 100 or 104, which name the first part of the path that is missing or a file. */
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

  /** Names in a directory, in no order. */
  namesIn(path: string): ReadonlySet<string> {
    return this.#names.get(path) ?? NO_NAMES;
  }

  /** A node with what it holds, without what is hidden. Throws as {@link get} does. */
  list(path: string, listing: Listing): ShownNode {
    const node = this.get(path);
    const itself = shown(path, node, listing.nowNs);
    return node.isDirectory ? { ...itself, nodes: this.#listed(path, listing) } : itself;
  }

  hasEnded(nowNs: bigint): boolean {
    for (const expiresNs of this.#ending.values()) if (expiresNs <= nowNs) return true;
    return false;
  }

  /** Paths of nodes whose time is over at `nowNs`, the earliest first. */
  ended(nowNs: bigint): string[] {
    const over = [...this.#ending].filter(([, expiresNs]) => expiresNs <= nowNs);
    over.sort(([a, aNs], [b, bNs]) => (aNs === bNs ? (a < b ? -1 : 1) : aNs < bNs ? -1 : 1));
    return over.map(([path]) => path);
  }

  /** Puts a node in its place; its directory may follow later. */
  put(path: string, node: V2Node): void {
    this.#remember(path);
    this.#nodes.set(path, node);
    if (node.expiresNs === STAYS) this.#ending.delete(path);
    else this.#ending.set(path, node.expiresNs);
    if (path === ROOT) return;
    const directory = parentOf(path);
    const names = this.#names.get(directory);
    if (names === undefined) this.#names.set(directory, new Set([nameOf(path)]));
    else names.add(nameOf(path));
  }

  /** Takes one node away. What it holds, if anything, has to be taken away, too. */
  remove(path: string): void {
    assert(path !== ROOT, 'the root stays');
    if (!this.#nodes.has(path)) return;
    this.#remember(path);
    this.#nodes.delete(path);
    this.#ending.delete(path);
    const directory = parentOf(path);
    const names = this.#names.get(directory);
    names?.delete(nameOf(path));
    if (names?.size === 0) this.#names.delete(directory);
  }

  /** All paths below a directory, each before what it holds. */
  below(directory: string): string[] {
    const found: string[] = [];
    const ahead = [directory];
    for (let at = ahead.pop(); at !== undefined; at = ahead.pop()) {
      for (const name of this.namesIn(at)) {
        const path = childOf(at, name);
        found.push(path);
        ahead.push(path);
      }
    }
    return found;
  }

  /**
   * Runs `change`, takes back all that it did, and returns what it returned, with the paths that it
   * touched and what they had in the end; undefined for nothing.
   */
  tried<T>(change: () => T): { result: T; touched: ReadonlyMap<string, V2Node | undefined> } {
    assert(this.#former === undefined, 'one change is tried at a time');
    const former = new Map<string, V2Node | undefined>();
    this.#former = former;
    try {
      const result = change();
      const touched = new Map([...former.keys()].map((path) => [path, this.#nodes.get(path)]));
      return { result, touched };
    } finally {
      this.#former = undefined;
      for (const [path, node] of former) {
        if (node === undefined) this.remove(path);
        else this.put(path, node);
      }
    }
  }

  #remember(path: string): void {
    if (this.#former === undefined || this.#former.has(path)) return;
    this.#former.set(path, this.#nodes.get(path));
  }

  #listed(directory: string, listing: Listing): ShownNode[] {
    const names = [...this.namesIn(directory)].filter((name) => !isHidden(name));
    if (listing.isSorted) names.sort();
    return names.map((name) => {
      const path = childOf(directory, name);
      if (listing.isRecursive) return this.list(path, listing);
      return shown(path, defined(this.#nodes.get(path), 'a name has a node'), listing.nowNs);
    });
  }
}

const NO_NAMES: ReadonlySet<string> = new Set();
