/**
 * DatabaseSource, the sorted rows from which a database file is written, and its backend adapter.
 */
import { type Backend, NAMED_BUCKETS, type ScanOptions } from '../../base/ports/backend.ts';

/** The maximum rows per read. A read returns fewer if they are large. */
export const SLICE_ROWS = 512;

export interface DatabaseRow {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}

/** Rows that can be read bucket by bucket. They must not change while being read. */
export interface DatabaseSource {
  /** Bucket names as Latin-1 strings, in byte order. */
  readonly buckets: readonly string[];
  /** A bucket's rows in key order, in batches; none for a missing bucket. Read errors propagate. */
  rows(bucket: string): AsyncIterable<readonly DatabaseRow[]>;
}

type SourceOptions = Pick<ScanOptions, 'view' | 'isTransient'>;

/** Reads etcd's buckets from the backend, or from `options.view` if given. */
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
