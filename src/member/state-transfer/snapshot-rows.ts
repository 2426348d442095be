/** The rows of a snapshot file, in slices. */
import { NAMED_BUCKETS } from '../../base/ports/backend.ts';
import { utf8Bytes } from '../../base/utf8.ts';
import type { BboltFile, BboltRow } from '../../bbolt/index.ts';
import type { OnRow } from './row-stream.ts';
import { SnapshotError } from './snapshot-error.ts';

/**
 * Rows imported per event loop turn, fewer if they are large. Four times as many would lengthen the
 * turns and also slow down the whole import.
 */
const SLICE_ROWS = 128;

/** Passes the rows of etcd's buckets to `onRow`, by bucket and key, and awaits `afterSlice` in between. */
export type SnapshotRows = (onRow: OnRow, afterSlice: () => Promise<void>) => Promise<void>;

export function rowsIn(file: BboltFile): SnapshotRows {
  return async (onRow, afterSlice) => {
    for (const [name, bucket] of NAMED_BUCKETS) {
      for (const rows of bucketSlices(file, name)) {
        for (const { key, value } of rows) onRow(bucket, key, value);
        await afterSlice();
      }
    }
  };
}

/** A snapshot from an older etcd may lack the bucket. Throws BboltError or SnapshotError. */
export function* bucketSlices(
  file: BboltFile,
  name: string,
): Generator<BboltRow[], void, undefined> {
  const cursor = file.bucket(utf8Bytes(name))?.rows();
  if (cursor === undefined) return;
  for (let rows = cursor.next(SLICE_ROWS); rows.length > 0; rows = cursor.next(SLICE_ROWS)) {
    if (rows.some(({ isBucket }) => isBucket))
      throw new SnapshotError('SNAPSHOT_BAD_ROW', 'the snapshot has an unexpected nested bucket');
    yield rows;
  }
}
