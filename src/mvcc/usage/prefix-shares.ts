/** The short form of the usage, for logs and metrics: a few folders that do not overlap, and no key names. */
import { EMPTY_BYTES } from '../../base/bytes.ts';
import { printableBytes } from '../../base/printable-bytes.ts';
import { noUsage, type Usage, usedBytes } from './key-usage.ts';
import { type PrefixNode, PrefixTree, restOf, SLASH } from './prefix-tree.ts';

export const PREFIXES_MAX = 10;
/** Maximum number of `/` in a prefix, not counting a leading one. */
export const PREFIX_DEPTH_MAX = 3;
/** A slash beyond this many bytes ends no prefix. */
const PREFIX_BYTES_MAX = 256;
/** A prefix with more than this share of all bytes is split into the longer prefixes within it. */
const SPLIT_SHARE = 0.25;

export interface PrefixShare extends Usage {
  /** Empty for keys without a prefix. */
  readonly prefix: Uint8Array;
  /** Whether this is the remainder of a prefix whose largest children are listed separately. */
  readonly isRest: boolean;
  /** Live data and history. */
  readonly bytes: number;
}

export function prefixText({ prefix, isRest }: PrefixShare): string {
  return printableBytes(prefix) + (isRest ? '* (others)' : '');
}

export class PrefixShares {
  readonly #tree = new PrefixTree(EMPTY_BYTES, 'folder');

  /** Keys must be added in byte order. */
  add(key: Uint8Array, usage: Usage): void {
    let end = 0;
    for (let depth = 0; depth < PREFIX_DEPTH_MAX; depth++) end = nextEnd(key, end);
    this.#tree.add(key.subarray(0, end), usage, false);
  }

  /** Like {@link add}, but leaves out the key's history. */
  addLive(key: Uint8Array, { keys, liveBytes }: Usage): void {
    if (keys > 0) this.add(key, { ...noUsage(), keys, liveBytes });
  }

  /** Returns up to {@link PREFIXES_MAX} prefixes, largest first, and the usage of all keys. */
  finish(): { readonly shares: PrefixShare[]; readonly total: Usage } {
    const root = this.#tree.finish();
    const shares = split(root, 0, SPLIT_SHARE * usedBytes(root.usage))
      .filter(({ bytes }) => bytes > 0)
      .sort((a, b) => b.bytes - a.bytes);
    return { shares: shares.slice(0, PREFIXES_MAX), total: root.usage };
  }
}

/** The end of the folder after the one that ends at `end`; `end` if there is none. */
function nextEnd(name: Uint8Array, end: number): number {
  const slash = name.indexOf(SLASH, Math.max(1, end));
  return slash < 0 || slash >= PREFIX_BYTES_MAX ? end : slash + 1;
}

/** The shares of the folder that the first `end` bytes of the node's name form. */
function split(node: PrefixNode, end: number, bytesMax: number): PrefixShare[] {
  const shareOf = (usage: Usage, isRest: boolean): PrefixShare => ({
    ...usage,
    prefix: node.name.slice(0, end),
    isRest,
    bytes: usedBytes(usage),
  });
  const folders = foldersBelow(node, end)
    .sort((a, b) => usedBytes(b.usage) - usedBytes(a.usage))
    .slice(0, PREFIXES_MAX);
  if (folders.length === 0 || usedBytes(node.usage) <= bytesMax)
    return [shareOf(node.usage, false)];
  return [
    ...folders.flatMap((folder) => split(folder, nextEnd(folder.name, end), bytesMax)),
    shareOf(restOf(node, folders), true),
  ];
}

function foldersBelow(node: PrefixNode, end: number): PrefixNode[] {
  if (nextEnd(node.name, end) > end) return [node];
  return node.children.flatMap((child) => foldersBelow(child, end));
}
