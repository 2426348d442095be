/** Reads all rows of a database file in order. */
import { fromLatin1, latin1 } from '../../base/bytes.ts';
import type { BboltFile, BboltRow } from '../../bbolt/index.ts';
import { type DatabaseSource, SLICE_ROWS } from '../../member/state-transfer/backend-source.ts';
import { OfflineError } from './errors.ts';

/**
 * Reads all buckets of a bbolt file, including unknown ones. Throws BboltError. Reading rows
 * rejects with BboltError, FileError or OFFLINE_NESTED_BUCKET.
 */
export function fileSource(file: BboltFile): DatabaseSource {
  return {
    buckets: file.bucketNames().map(latin1),
    rows: (bucket) => fileRows(file, bucket),
  };
}

async function* fileRows(
  file: BboltFile,
  name: string,
): AsyncGenerator<BboltRow[], void, undefined> {
  const cursor = file.bucket(fromLatin1(name))?.rows();
  if (cursor === undefined) return;
  for (let rows = cursor.next(SLICE_ROWS); rows.length > 0; rows = cursor.next(SLICE_ROWS)) {
    if (rows.some(({ isBucket }) => isBucket)) {
      throw new OfflineError('OFFLINE_NESTED_BUCKET', `unexpected nested bucket in bucket ${name}`);
    }
    yield rows;
  }
}
