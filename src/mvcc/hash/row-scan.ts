/** Scans rows of the backend in slices. */
import type { BackendCursor, BackendRow } from '../../base/ports/backend.ts';

/** Rows scanned per turn (fewer if they are large): about a millisecond of work. */
export const SCAN_ROWS = 256;

/**
 * Visits the cursor's rows, and closes it. Returns false if it stopped early, because `nextSlice`
 * resolved to false.
 */
export async function scanRows(
  cursor: BackendCursor,
  nextSlice: () => Promise<boolean>,
  visit: (row: BackendRow) => void,
): Promise<boolean> {
  try {
    for (;;) {
      const rows = await cursor.next(SCAN_ROWS);
      if (rows.length === 0) return true;
      if (!(await nextSlice())) return false;
      for (const row of rows) visit(row);
    }
  } finally {
    await cursor.close();
  }
}
