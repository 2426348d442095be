/** One step of a scrub: reads rows of bucket `key`, so that the backend verifies their checksums. */
import { keySuccessor } from '../base/bytes.ts';
import type { Revision } from '../base/ids.ts';
import { type Backend, type BackendRow, Bucket } from '../base/ports/backend.ts';
import { revisionKey } from './backend/revision-key.ts';

const STEP_ROWS = 2000;

export interface VerifiedRows {
  readonly bytes: number;
  /** The row key at which the next step begins. */
  readonly next: Uint8Array;
}

/**
 * Undefined if there is no row from `from` up to revision `last`. `visit` must not keep the row.
 * Rejects with BackendError.
 */
export async function verifyRows(
  backend: Backend,
  from: Uint8Array,
  last: Revision,
  visit?: (row: BackendRow) => void,
): Promise<VerifiedRows | undefined> {
  // The first step also verifies the other buckets, which are small.
  if (from.length === 0) await backend.verify?.();
  // A cursor for each step: an open one keeps removed rows on the disk.
  const to = revisionKey(last + 1, 0);
  const cursor = backend.scan({ bucket: Bucket.key, from, to, isTransient: true });
  try {
    const rows = await cursor.next(STEP_ROWS);
    const bytes = rows.reduce((sum, { key, value }) => sum + key.length + value.length, 0);
    if (visit !== undefined) for (const row of rows) visit(row);
    const row = rows.at(-1);
    return row && { bytes, next: keySuccessor(row.key) };
  } finally {
    await cursor.close();
  }
}
