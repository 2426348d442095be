/** Builds a `UsageReport` from the usage of keys. A running member and the offline command share it. */

import { copyBytes } from '../../base/bytes.ts';
import { UsageReport, type UsageRow } from '../../pb/index.ts';
import { type Usage, usedBytes, type VisitUsage } from './key-usage.ts';
import { type PrefixNode, PrefixTree, restOf } from './prefix-tree.ts';

const MOST_HISTORY_KEYS = 10;
const DEPTH_MAX = 5;
/** A row needs this share of all bytes, unless its parent has {@link DOMINANT_SHARE}, as `/registry/` does. */
const ROW_SHARE = 0.02;
const DOMINANT_SHARE = 0.75;
/** Even then, only this many single keys are listed under it. */
const SMALL_KEYS_MAX = 10;

/** A database's sizes at the report's revision. */
export interface DatabaseSizes {
  readonly revision: number;
  readonly dbBytes: number;
  readonly freeBytes: number;
  /** Of all rows in bucket `key`. */
  readonly rowBytes: number;
}

export class UsageReporter {
  scannedKeys = 0;
  scannedBytes = 0;
  readonly #tree: PrefixTree;
  readonly #mostHistory: UsageRow[] = [];

  constructor(prefix: Uint8Array) {
    this.#tree = new PrefixTree(prefix, 'any');
  }

  readonly add: VisitUsage = (name, usage, isKey, same) => {
    this.scannedKeys++;
    this.scannedBytes += usedBytes(usage);
    this.#tree.add(name, usage, isKey, same);
    const most = this.#mostHistory;
    if (usage.historyBytes <= (most[MOST_HISTORY_KEYS - 1]?.historyBytes ?? 0)) return;
    most.push({ ...usage, name: copyBytes(name), isKey, isRest: false, depth: 0 });
    most.sort((a, b) => b.historyBytes - a.historyBytes).splice(MOST_HISTORY_KEYS);
  };

  finish({ revision, dbBytes, freeBytes, rowBytes }: DatabaseSizes): UsageReport {
    const root = this.#tree.finish();
    const bytes = usedBytes(root.usage);
    const outsideBytes = root.name.length === 0 ? 0 : Math.max(0, rowBytes - bytes);
    // A running member's size can lack the last batch.
    const restBytes = Math.max(0, dbBytes - bytes - outsideBytes);
    const free = Math.max(0, Math.min(freeBytes, restBytes));
    return UsageReport.create({
      revision,
      dbBytes: bytes + outsideBytes + restBytes,
      outsideBytes,
      freeBytes: free,
      overheadBytes: restBytes - free,
      compactableBytes: root.usage.historyBytes,
      rows: rowsOf(root, 0, root.usage),
      mostHistory: this.#mostHistory,
    });
  }
}

function rowsOf(node: PrefixNode, depth: number, total: Usage): UsageRow[] {
  const { name, isKey, usage } = node;
  const row = { ...usage, name, isKey, isRest: false, depth };
  const children = depth < DEPTH_MAX ? listedChildren(node, usedBytes(total)) : [];
  const rest = restOf(node, children);
  const rows = [row, ...children.flatMap((child) => rowsOf(child, depth + 1, total))];
  if (children.length > 0 && usedBytes(rest) > 0)
    rows.push({ ...row, ...rest, isRest: true, depth: depth + 1 });
  return rows;
}

function listedChildren({ children, usage }: PrefixNode, totalBytes: number): PrefixNode[] {
  const isDominant = usedBytes(usage) >= DOMINANT_SHARE * totalBytes;
  let keys = 0;
  return children.filter((child) => {
    keys += Number(child.isKey);
    if (usedBytes(child.usage) >= ROW_SHARE * totalBytes) return true;
    return isDominant && (!child.isKey || keys <= SMALL_KEYS_MAX);
  });
}
