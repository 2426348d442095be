/** A state as rows in order, bucket by bucket, as a database file takes them; here, of our backend. */
import { type Backend, NAMED_BUCKETS, type ScanOptions } from '../../base/ports/backend.ts';

/** Most rows that are read at once; fewer come when they are large. */
export const SLICE_ROWS = 512;

export interface DatabaseRow {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}

/** A state whose rows can be read, bucket by bucket. It must not change meanwhile. */
export interface DatabaseSource {
  /** Names of the buckets in byte order, one character for each byte. */
  readonly buckets: readonly string[];
  /**
   * The rows of a bucket by ascending keys, in slices; none for a bucket that is not there. Rejects
   * with what reading the source rejects with.
   */
  rows(bucket: string): AsyncIterable<readonly DatabaseRow[]>;
}

type SourceOptions = Pick<ScanOptions, 'view' | 'isTransient'>;

/** Reads etcd's buckets in our backend as they are now, or as `options.view` shows them. */
export function backendSource(
  backend: Pick<Backend, 'scan'>,
  options: SourceOptions = {},
): DatabaseSource {
  return {
    buckets: NAMED_BUCKETS.map(([name]) => name),
    rows: (bucket) => backendRows(backend, bucket, options),
  };
}

async function* backendRows(
  backend: Pick<Backend, 'scan'>,
  name: string,
  options: SourceOptions,
): AsyncGenerator<DatabaseRow[], void, undefined> {
  const bucket = NAMED_BUCKETS.find(([known]) => known === name)?.[1];
  if (bucket === undefined) return;
  const cursor = backend.scan({ ...options, bucket });
  try {
    for (;;) {
      const rows = await cursor.next(SLICE_ROWS);
      if (rows.length === 0) return;
      yield rows;
    }
  } finally {
    await cursor.close();
  }
}
