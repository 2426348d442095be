/**
 * Finds the key prefixes that hold the most data, such as `/registry/pods/`, in one pass over all
 * keys in byte order.
 *
 * A prefix ends with a `/`. Its keys are contiguous, so its totals are final when the next prefix
 * begins. Each prefix keeps only its largest children, which bounds the memory.
 */

import { assert } from '../../../base/assert.ts';
import { EMPTY_BYTES } from '../../../base/bytes.ts';
import { printableBytes } from '../../../base/printable-bytes.ts';

/** Maximum number of prefixes in the result. */
export const PREFIXES_MAX = 10;
/** Maximum number of `/` in a prefix, not counting a leading one. */
export const PREFIX_DEPTH_MAX = 3;
/** A prefix with more than this share of all bytes is split into the longer prefixes within it. */
const SPLIT_SHARE = 0.25;
const SLASH = 0x2f;

/** A prefix in the result, with the number and the size of its keys. */
export interface PrefixShare {
  /** Empty for keys without a prefix. */
  readonly prefix: Uint8Array;
  /** Whether this is the remainder of a prefix whose largest children are listed separately. */
  readonly isRest: boolean;
  readonly keys: number;
  readonly bytes: number;
}

export function prefixText({ prefix, isRest }: PrefixShare): string {
  return printableBytes(prefix) + (isRest ? '* (others)' : '');
}

/** A prefix and its largest children, which are one path segment longer. */
class PrefixNode implements PrefixShare {
  readonly isRest = false;
  readonly prefix: Uint8Array;
  readonly children: PrefixNode[] = [];
  keys = 0;
  bytes = 0;

  constructor(prefix: Uint8Array) {
    this.prefix = prefix;
  }

  /** Adds a finished child, and drops the smallest if there are more than {@link PREFIXES_MAX}. */
  keep(node: PrefixNode): void {
    const { children } = this;
    const at = children.findIndex(({ bytes }) => bytes < node.bytes);
    children.splice(at < 0 ? children.length : at, 0, node);
    if (children.length > PREFIXES_MAX) children.pop();
  }
}

export class LargestPrefixes {
  readonly #all = new PrefixNode(EMPTY_BYTES);
  /** Prefixes of the last key, from short to long: their sums are not final yet. */
  readonly #open: PrefixNode[] = [];

  /** Size of all keys so far. */
  get bytes(): number {
    return this.#all.bytes;
  }

  /**
   * Counts a key whose row takes `bytes`. Keys must be added in byte order. `key` may be truncated
   * after its last prefix, and is not retained.
   */
  add(key: Uint8Array, bytes: number): void {
    const ends = prefixEnds(key);
    this.#closeTo(this.#commonWith(key, ends));
    for (let depth = this.#open.length; depth < ends.length; depth++) {
      this.#open.push(new PrefixNode(key.slice(0, ends[depth])));
    }
    for (const node of [this.#all, ...this.#open]) {
      node.keys++;
      node.bytes += bytes;
    }
  }

  /**
   * Finishes the pass, and returns up to {@link PREFIXES_MAX} prefixes, largest first. No key is
   * counted twice.
   */
  largest(): PrefixShare[] {
    this.#closeTo(0);
    const shares: PrefixShare[] = [this.#all];
    for (;;) {
      shares.sort((a, b) => b.bytes - a.bytes);
      const split = shares.findIndex((share) => this.#isSplit(share));
      if (split < 0) return shares.filter(({ keys }) => keys > 0).slice(0, PREFIXES_MAX);
      const [node] = shares.splice(split, 1);
      assert(node instanceof PrefixNode, 'what is split has parts');
      shares.push(...node.children, restOf(node));
    }
  }

  #isSplit(share: PrefixShare): boolean {
    if (!(share instanceof PrefixNode) || share.children.length === 0) return false;
    return share === this.#all || share.bytes > SPLIT_SHARE * this.#all.bytes;
  }

  /** The number of open prefixes that also match `key`. */
  #commonWith(key: Uint8Array, ends: readonly number[]): number {
    let depth = 0;
    for (const { prefix } of this.#open) {
      if (ends[depth] !== prefix.length || !startsWith(key, prefix)) break;
      depth++;
    }
    return depth;
  }

  /** Finalizes all open prefixes except the first `depth`. */
  #closeTo(depth: number): void {
    while (this.#open.length > depth) {
      const node = this.#open.pop();
      if (node !== undefined) (this.#open.at(-1) ?? this.#all).keep(node);
    }
  }
}

/** The end offsets of a key's prefixes, in ascending order. */
function prefixEnds(key: Uint8Array): number[] {
  const ends: number[] = [];
  for (let from = 1; ends.length < PREFIX_DEPTH_MAX; ) {
    const slash = key.indexOf(SLASH, from);
    if (slash < 0) break;
    ends.push(slash + 1);
    from = slash + 1;
  }
  return ends;
}

function startsWith(key: Uint8Array, prefix: Uint8Array): boolean {
  for (let at = prefix.length - 1; at >= 0; at--) if (key[at] !== prefix[at]) return false;
  return true;
}

/** The totals of a prefix minus those of its kept children. */
function restOf({ prefix, keys, bytes, children }: PrefixNode): PrefixShare {
  const sum = { keys: 0, bytes: 0 };
  for (const node of children) {
    sum.keys += node.keys;
    sum.bytes += node.bytes;
  }
  return { prefix, isRest: true, keys: keys - sum.keys, bytes: bytes - sum.bytes };
}
