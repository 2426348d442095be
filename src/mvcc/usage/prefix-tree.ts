/**
 * Groups names by their common prefixes, in one pass in byte order. A prefix's names are contiguous, so
 * its sums are final when the next prefix begins. Only then is it decided whether it is worth showing.
 */
import { defined } from '../../base/assert.ts';
import { addUsage, NAME_BYTES_MAX, noUsage, type Usage, usedBytes } from './key-usage.ts';

export const SLASH = 0x2f;
const PUNCTUATION = new Set(Array.from(':._-|#@= \\', (mark) => mark.charCodeAt(0)));
/** A node keeps only this many children, and none if it has under {@link DETAIL_SHARE} of an ancestor. */
export const CHILDREN_MAX = 50;
const DETAIL_SHARE = 0.05;
/** A key gets a node only with this share of the bytes so far. Most keys of a large database need none. */
const KEY_SHARE = 1 / 20_000;
/** A prefix that ends within a word is shown only if it has more children than this. */
const FEW_CHILDREN = 9;
/** If it takes more folders than this to hold half of a node, they are too small to stand for it. */
const FEW_FOLDERS = 5;

export interface PrefixNode {
  readonly name: Uint8Array;
  readonly isKey: boolean;
  /** Of all names that begin with `name`, also those of dropped children. */
  readonly usage: Usage;
  /** The largest first. */
  readonly children: PrefixNode[];
}

/** A `folder` ends with a slash. `any` prefix may also end at punctuation, or within a word. */
export type Grouping = 'folder' | 'any';

/** The first `length` bytes of the last name. */
interface OpenNode extends Pick<PrefixNode, 'usage' | 'children'> {
  readonly length: number;
  /** The number of children, dropped ones included. */
  branches: number;
}

export class PrefixTree {
  readonly #grouping: Grouping;
  /** From the root to the longest. */
  readonly #open: OpenNode[];
  /** Holds the last name. */
  readonly #name: Uint8Array;
  #nameLength: number;
  /** Of the last name, if it is a key. The next name decides its parent. */
  #keyUsage: Usage | undefined;
  #bytes = 0;

  /** All names must begin with `prefix`. */
  constructor(prefix: Uint8Array, grouping: Grouping) {
    this.#grouping = grouping;
    this.#open = [openNode(prefix.length)];
    this.#name = new Uint8Array(prefix.length + NAME_BYTES_MAX);
    this.#name.set(prefix);
    this.#nameLength = prefix.length;
  }

  /** See `VisitUsage`. A name that is no key may be added repeatedly. */
  add(name: Uint8Array, usage: Usage, isKey: boolean, same = 0): void {
    const last = this.#name;
    const end = Math.min(this.#nameLength, name.length);
    let at = Math.min(same, end);
    while (at < end && last[at] === name[at]) at++;
    this.#closeTo(at);
    for (; at < name.length; at++) last[at] = name[at] as number;
    this.#nameLength = at;
    this.#bytes += usedBytes(usage);
    this.#keyUsage = isKey ? usage : undefined;
    if (!isKey) addUsage(this.#openTo(at).usage, usage);
  }

  /** Returns the root, after the last name. */
  finish(): PrefixNode {
    const root = defined(this.#open[0], 'the root prefix must be open');
    this.#closeTo(root.length);
    return this.#finishNode(root, root.length);
  }

  /** Returns the longest open node, which has at least `length` afterwards. */
  #openTo(length: number): OpenNode {
    let last = this.#open[this.#open.length - 1] as OpenNode;
    if (last.length < length) this.#open.push((last = openNode(length)));
    return last;
  }

  #closeTo(length: number): void {
    let node = this.#openTo(length);
    if (this.#keyUsage !== undefined) this.#closeKey(this.#keyUsage, node);
    while (node.length > length) {
      this.#open.pop();
      const parent = this.#openTo(length);
      this.#close(node, parent);
      node = parent;
    }
  }

  #closeKey(usage: Usage, parent: OpenNode): void {
    addUsage(parent.usage, usage);
    parent.branches++;
    if (usedBytes(usage) < KEY_SHARE * this.#bytes) return;
    keep(parent, { name: this.#name.slice(0, this.#nameLength), isKey: true, usage, children: [] });
  }

  #close(node: OpenNode, parent: OpenNode): void {
    addUsage(parent.usage, node.usage);
    const length = node.branches === 0 ? node.length : this.#shownLength(node, parent.length);
    if (length > parent.length) {
      parent.branches++;
      keep(parent, this.#finishNode(node, length));
    } else {
      parent.branches += node.branches;
      for (const child of node.children) keep(parent, child);
    }
  }

  #finishNode({ usage, children }: OpenNode, length: number): PrefixNode {
    const node = { name: this.#name.slice(0, length), isKey: false, usage, children };
    dropDetail(node, DETAIL_SHARE * usedBytes(usage));
    return node;
  }

  /**
   * Where to end the node's name. Every length above `from`, the parent's, selects the same keys.
   * With any other result, the node's children take its place.
   */
  #shownLength(node: OpenNode, from: number): number {
    const name = this.#name;
    for (let end = node.length; end > from; end--) if (name[end - 1] === SLASH) return end;
    if (this.#grouping === 'folder' || isMostlyFolders(node)) return from;
    for (let end = node.length; end > from; end--)
      if (PUNCTUATION.has(name[end - 1] as number)) return end;
    return node.branches > FEW_CHILDREN ? characterStart(name, node.length) : from;
  }
}

/** The usage of the node's keys that are not in `children`. */
export function restOf({ usage }: PrefixNode, children: readonly PrefixNode[]): Usage {
  const rest = { ...usage };
  for (const child of children) addUsage(rest, child.usage, -1);
  return rest;
}

function openNode(length: number): OpenNode {
  return { length, branches: 0, usage: noUsage(), children: [] };
}

function keep({ children }: OpenNode, child: PrefixNode): void {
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
