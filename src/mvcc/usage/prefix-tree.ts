/**
 * Groups names by their common prefixes, in one pass in byte order. A prefix's names are contiguous, so
 * its sums are final when the next prefix begins. Only then is it decided whether it is worth showing.
 */
import { defined } from '../../base/assert.ts';
import { addUsage, noUsage, type Usage, usedBytes } from './key-usage.ts';

export const SLASH = 0x2f;
const PUNCTUATION = new Set(Array.from(':._-|#@= \\', (mark) => mark.charCodeAt(0)));
/** A node keeps only this many children, and none if it has under {@link DETAIL_SHARE} of an ancestor. */
export const CHILDREN_MAX = 50;
const DETAIL_SHARE = 0.05;
/** A prefix that ends within a word is shown only if it has more children than this. */
const FEW_CHILDREN = 9;
/** If it takes more folders than this to hold half of a node, they are too small to stand for it. */
const FEW_FOLDERS = 5;

export interface PrefixNode {
  name: Uint8Array;
  isKey: boolean;
  /** Of all names that begin with `name`, also those of dropped children. */
  readonly usage: Usage;
  /** The largest first. */
  readonly children: PrefixNode[];
}

/** A `folder` ends with a slash. `any` prefix may also end at punctuation, or within a word. */
export type Grouping = 'folder' | 'any';

interface OpenNode extends PrefixNode {
  /** While the node is open, `name` is its first name, and the prefix has this length. */
  readonly length: number;
}

export class PrefixTree {
  readonly #grouping: Grouping;
  /** Prefixes of the last name, from the root to the name itself. */
  readonly #open: OpenNode[];

  /** All names must begin with `prefix`. */
  constructor(prefix: Uint8Array, grouping: Grouping) {
    this.#grouping = grouping;
    this.#open = [openNode(prefix, prefix.length)];
  }

  /** Keeps `name`. A name that is no key may be added repeatedly. */
  add(name: Uint8Array, usage: Usage, isKey: boolean): void {
    const last = this.#last;
    const end = Math.min(last.name.length, name.length);
    let common = 0;
    while (common < end && last.name[common] === name[common]) common++;
    this.#closeTo(common);
    // A key is closed even if the next name extends it, as if it had a terminator.
    const length = name.length + Number(isKey);
    if (length > this.#last.length) this.#open.push(openNode(name, length, isKey));
    addUsage(this.#last.usage, usage);
  }

  /** Returns the root, after the last name. */
  finish(): PrefixNode {
    this.#closeTo(defined(this.#open[0], 'the root stays open').length);
    dropDetail(this.#last, DETAIL_SHARE * usedBytes(this.#last.usage));
    return this.#last;
  }

  get #last(): OpenNode {
    return this.#open[this.#open.length - 1] as OpenNode;
  }

  #closeTo(length: number): void {
    while (this.#last.length > length) {
      const node = this.#open.pop() as OpenNode;
      if (this.#last.length < length) this.#open.push(openNode(node.name, length));
      this.#close(node, this.#last);
    }
  }

  #close(node: OpenNode, parent: OpenNode): void {
    addUsage(parent.usage, node.usage);
    if (node.children.length === 0) return keep(parent, node);
    const length = this.#shownLength(node, parent.length);
    if (length > parent.length) {
      node.name = node.name.slice(0, length);
      dropDetail(node, DETAIL_SHARE * usedBytes(node.usage));
      keep(parent, node);
    } else {
      for (const child of node.children) keep(parent, child);
    }
  }

  /**
   * Where to end the node's name. Every length above `from`, the parent's, selects the same keys.
   * With any other result, the node's children take its place.
   */
  #shownLength(node: OpenNode, from: number): number {
    const { name, length, children } = node;
    const folderEnd = name.lastIndexOf(SLASH, length - 1) + 1;
    if (folderEnd > from || this.#grouping === 'folder' || isMostlyFolders(node)) return folderEnd;
    for (let end = length; end > from; end--)
      if (PUNCTUATION.has(name[end - 1] as number)) return end;
    return children.length > FEW_CHILDREN ? characterStart(name, length) : from;
  }
}

/** The usage of the node's keys that are not in `children`. */
export function restOf({ usage }: PrefixNode, children: readonly PrefixNode[]): Usage {
  const rest = { ...usage };
  for (const child of children) addUsage(rest, child.usage, -1);
  return rest;
}

function openNode(name: Uint8Array, length: number, isKey = false): OpenNode {
  return { name, length, isKey, usage: noUsage(), children: [] };
}

function keep({ children }: PrefixNode, child: PrefixNode): void {
  const bytes = usedBytes(child.usage);
  let at = children.length;
  for (; at > 0 && usedBytes((children[at - 1] as PrefixNode).usage) < bytes; at--)
    children[at] = children[at - 1] as PrefixNode;
  children[at] = child;
  if (children.length > CHILDREN_MAX) children.pop();
}

function dropDetail({ children }: PrefixNode, bytesMin: number): void {
  for (const child of children) {
    if (child.children.length === 0) continue;
    if (usedBytes(child.usage) < bytesMin) child.children.length = 0;
    else dropDetail(child, bytesMin);
  }
}

/** Such a node, like `/registry/p` above `pods/` and `podtemplates/`, would only hide them. */
function isMostlyFolders({ children, length, usage }: OpenNode): boolean {
  let bytes = 0;
  for (const child of children.slice(0, FEW_FOLDERS))
    if (child.name.includes(SLASH, length)) bytes += usedBytes(child.usage);
  return 2 * bytes >= usedBytes(usage);
}

/** The start of the UTF-8 character that `at` is within; `at` itself in other data. */
function characterStart(name: Uint8Array, at: number): number {
  let start = at;
  while (start > at - 3 && ((name[start] ?? 0) & 0xc0) === 0x80) start--;
  return (name[start] ?? 0) >= 0xc2 ? start : at;
}
