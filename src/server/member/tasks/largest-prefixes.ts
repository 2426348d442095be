/**
 * Finds the prefixes of keys that hold most of the data, in one pass over all keys in byte order.
 * For example `/registry/pods/` and `/registry/events/`.
 *
 * A prefix ends behind a `/`. As keys come in order, all keys of a prefix come one after the other:
 * when the next prefix begins, the sums of the last one are final. Of the prefixes within a prefix
 * only the largest few are kept, so memory is bounded whatever the keys are.
 */

import { assert } from '../../../base/assert.ts';
import { EMPTY_BYTES } from '../../../base/bytes.ts';
import { printableBytes } from '../../../base/printable-bytes.ts';

/** Number of prefixes in the result, at most. */
export const PREFIXES_MAX = 10;
/** Number of `/` in a prefix, at most; a leading one does not count. */
export const PREFIX_DEPTH_MAX = 3;
/** A prefix with more than this share of all bytes is split into the longer prefixes within it. */
const SPLIT_SHARE = 0.25;
const SLASH = 0x2f;

/** A prefix in the result, with the number and the size of its keys. */
export interface PrefixShare {
  /** Empty for keys without a prefix. */
  readonly prefix: Uint8Array;
  /** True when the keys of longer prefixes in the result are not counted here. */
  readonly isRest: boolean;
  readonly keys: number;
  readonly bytes: number;
}

export function prefixText({ prefix, isRest }: PrefixShare): string {
  return printableBytes(prefix) + (isRest ? '* (others)' : '');
}

/** A prefix, with the largest prefixes within it that are one `/` longer. */
class PrefixNode implements PrefixShare {
  readonly isRest = false;
  readonly prefix: Uint8Array;
  readonly within: PrefixNode[] = [];
  keys = 0;
  bytes = 0;

  constructor(prefix: Uint8Array) {
    this.prefix = prefix;
  }

  /**
   * Adds a prefix within this one whose sums are final. Beyond the bound the smallest is dropped.
   */
  keep(node: PrefixNode): void {
    const { within } = this;
    const at = within.findIndex(({ bytes }) => bytes < node.bytes);
    within.splice(at < 0 ? within.length : at, 0, node);
    if (within.length > PREFIXES_MAX) within.pop();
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
   * Counts a key that takes `bytes` with its value. Keys have to come in byte order; the beginning
   * of the key, with its prefixes, is enough. What is kept of it is copied.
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
   * The largest prefixes, up to {@link PREFIXES_MAX}, the largest first. No key counts in two of
   * them. Ends the pass.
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
      shares.push(...node.within, restOf(node));
    }
  }

  #isSplit(share: PrefixShare): boolean {
    if (!(share instanceof PrefixNode) || share.within.length === 0) return false;
    return share === this.#all || share.bytes > SPLIT_SHARE * this.#all.bytes;
  }

  /** Number of open prefixes that the key has, too. */
  #commonWith(key: Uint8Array, ends: readonly number[]): number {
    let depth = 0;
    for (const { prefix } of this.#open) {
      if (ends[depth] !== prefix.length || !startsWith(key, prefix)) break;
      depth++;
    }
    return depth;
  }

  /** Ends all open prefixes but the first `depth`. */
  #closeTo(depth: number): void {
    while (this.#open.length > depth) {
      const node = this.#open.pop();
      if (node !== undefined) (this.#open.at(-1) ?? this.#all).keep(node);
    }
  }
}

/** Where the prefixes of a key end, from short to long. */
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

/** The prefix without the keys that count for a longer prefix within it. */
function restOf({ prefix, keys, bytes, within }: PrefixNode): PrefixShare {
  const sum = { keys: 0, bytes: 0 };
  for (const node of within) {
    sum.keys += node.keys;
    sum.bytes += node.bytes;
  }
  return { prefix, isRest: true, keys: keys - sum.keys, bytes: bytes - sum.bytes };
}
