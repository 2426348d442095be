/** Measures etcd's database in constant memory, since etcd may share a memory limit with this process. */
import { compareBytes, keySuccessor } from '../../base/bytes.ts';
import { utf8Bytes } from '../../base/utf8.ts';
import { type BboltBucket, type BboltFile, type BboltRow, chooseMeta } from '../../bbolt/index.ts';
import { openSnapshot } from '../../member/state-transfer/snapshot-file.ts';
import { MetaKey, readRevisionKey } from '../../mvcc/index.ts';
import { KeyValue } from '../../pb/index.ts';
import { NodeFileSystem } from '../../server/platform/files/node-file-system.ts';
import { DistinctKeys } from './distinct-keys.ts';
import { readUntilStable } from './live-files.ts';

/** Rows that are read from one version of the file: few enough to finish before etcd reuses its pages. */
const BATCH_ROWS = 2048;
const BATCH_BYTES = 4 * 1024 * 1024;

export interface DatabaseSize {
  rowBytes: number;
  revisions: number;
  /** Key creations since the last compaction: a recreated key is counted again. */
  keys: number;
  keyBytes: number;
  deletions: number;
  leases: number;
  /** The keys that the index holds: deleted ones too, and a recreated key once. */
  distinct: { readonly count: number; readonly bytes: number };
}

export async function measureDatabase(path: string): Promise<DatabaseSize> {
  const size = { rowBytes: 0, revisions: 0, keys: 0, keyBytes: 0, deletions: 0, leases: 0 };
  const distinct = new DistinctKeys();
  const compaction = await readBucket(path, 'meta', (meta) => meta.get(MetaKey.finishedCompactRev));
  const compactRevision = compaction === undefined ? 0 : readRevisionKey(compaction).main;
  const decode = ({ key, value }: BboltRow) => ({
    revision: readRevisionKey(key),
    kv: KeyValue.decode(value),
    bytes: key.length + value.length,
  });
  for await (const rows of scan(path, 'key', decode)) {
    for (const { revision, kv, bytes } of rows) {
      size.rowBytes += bytes;
      size.revisions++;
      if (revision.tombstone) size.deletions++;
      if (kv.version !== 1 && revision.main > compactRevision) continue;
      size.keys++;
      size.keyBytes += kv.key.length;
      distinct.add(kv.key);
    }
  }
  for await (const rows of scan(path, 'lease', () => undefined)) size.leases += rows.length;
  return { ...size, distinct: distinct.estimate() };
}

/** Undefined if the file has no such bucket. */
function readBucket<T>(
  path: string,
  name: string,
  read: (bucket: BboltBucket) => T,
): Promise<T | undefined> {
  return readDatabase(path, (file) => {
    const bucket = file.bucket(utf8Bytes(name));
    return bucket && read(bucket);
  });
}

/** Reads from the newest version of the file. */
export function readDatabase<T>(path: string, read: (file: BboltFile) => T): Promise<T> {
  return readUntilStable(() => {
    const database = openSnapshot(new NodeFileSystem(), path);
    try {
      const value = read(database.file);
      const { source, meta } = database.file;
      return { value, hasRaced: chooseMeta(source).txid !== meta.txid };
    } finally {
      database.close();
    }
  });
}

/** Yields a bucket's rows in batches, up to the row that was last when the scan began. */
async function* scan<T>(
  path: string,
  name: string,
  decode: (row: BboltRow) => T,
): AsyncIterable<T[]> {
  const last = await readBucket(path, name, (bucket) => bucket.last()?.key);
  let from: Uint8Array = new Uint8Array();
  while (last !== undefined && compareBytes(from, last) <= 0) {
    const batch = await readBucket(path, name, (bucket) => {
      const rows = readBatch(bucket, from).filter(({ key }) => compareBytes(key, last) <= 0);
      return { end: rows.at(-1)?.key, decoded: rows.map(decode) };
    });
    if (batch?.end === undefined) return;
    yield batch.decoded;
    from = keySuccessor(batch.end);
  }
}

function readBatch(bucket: BboltBucket, from: Uint8Array): BboltRow[] {
  const cursor = bucket.rows(from);
  const rows: BboltRow[] = [];
  for (let bytes = 0; rows.length < BATCH_ROWS && bytes < BATCH_BYTES;) {
    const [row] = cursor.next(1);
    if (row === undefined) break;
    rows.push(row);
    bytes += row.value.length;
  }
  return rows;
}
