/** Scans a point-in-time view of bucket `key` up to a revision, in slices. */
import type { Revision } from '../../base/ids.ts';
import { Bucket } from '../../base/ports/backend.ts';
import { readRevisionKey, revisionKey } from '../backend/revision-key.ts';
import type { StorePorts } from '../store-ports.ts';
import type { PinnedState } from '../write-buffer.ts';
import type { KeyRow } from './kv-hash.ts';

/** Rows scanned per turn (fewer if they are large): about a millisecond of work. */
export const SCAN_ROWS = 256;
/** Revisions of unflushed rows scanned per turn. */
const SCAN_REVISIONS = 128;

export interface RowScanOptions {
  /** The last revision to scan. */
  readonly to: Revision;
  /** Checked once per turn. The scan stops if it returns false. */
  readonly shouldContinue: () => boolean;
  /** The row's bytes are valid only during the call. */
  readonly visit: (row: KeyRow) => void;
}

/** Visits the rows of `pinned` in order. Returns false if it was stopped early. */
export async function scanRows(
  ports: Pick<StorePorts, 'backend' | 'yieldTurn'>,
  pinned: PinnedState,
  options: RowScanOptions,
): Promise<boolean> {
  return (await scanView(ports, pinned, options)) && (await scanUnflushed(ports, pinned, options));
}

async function scanView(
  { backend, yieldTurn }: Pick<StorePorts, 'backend' | 'yieldTurn'>,
  pinned: PinnedState,
  { to, shouldContinue, visit }: RowScanOptions,
): Promise<boolean> {
  const end = Math.min(to + 1, pinned.unflushedFrom);
  if (end <= 0) return true;
  const cursor = backend.scan({
    bucket: Bucket.key,
    to: revisionKey(end, 0),
    view: pinned.view,
    isTransient: true,
  });
  try {
    for (;;) {
      const rows = await cursor.next(SCAN_ROWS);
      if (rows.length === 0) return true;
      await yieldTurn();
      if (!shouldContinue()) return false;
      for (const { key: rowKey, value } of rows) {
        const { main, sub, tombstone } = readRevisionKey(rowKey);
        visit({ main, sub, tombstone, rowKey, value });
      }
    }
  } finally {
    await cursor.close();
  }
}

async function scanUnflushed(
  { yieldTurn }: Pick<StorePorts, 'yieldTurn'>,
  pinned: PinnedState,
  { to, shouldContinue, visit }: RowScanOptions,
): Promise<boolean> {
  for (let from = pinned.unflushedFrom; from <= to; from += SCAN_REVISIONS) {
    await yieldTurn();
    if (!shouldContinue()) return false;
    for (const row of pinned.unflushed(from, Math.min(to, from + SCAN_REVISIONS - 1))) {
      const rowKey = revisionKey(row.main, row.sub, row.tombstone);
      visit({ ...row, rowKey, value: row.kv });
    }
  }
  return true;
}
