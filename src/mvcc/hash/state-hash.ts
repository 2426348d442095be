/** Hash of all of the replicated state, bucket by bucket (Maintenance.Hash): a tool for tests. */
import { equalBytes } from '../../base/bytes.ts';
import { RunningCrc32c } from '../../base/crc32c.ts';
import { type Backend, type BackendView, Bucket, NAMED_BUCKETS } from '../../base/ports/backend.ts';
import { utf8Bytes } from '../../base/utf8.ts';
import { MetaKey } from '../backend/meta.ts';
import { scanRows } from './row-scan.ts';

/** Rows of bucket `meta` that differ between members with the same state. */
const SKIPPED_META = [MetaKey.consistentIndex, MetaKey.term, MetaKey.storageVersion];

/** Hashes `view` in slices. Returns undefined if `nextSlice` stops it early. */
export async function hashState(
  backend: Backend,
  view: BackendView,
  nextSlice: () => Promise<boolean>,
): Promise<number | undefined> {
  const crc = new RunningCrc32c();
  for (const [name, bucket] of NAMED_BUCKETS) {
    crc.add(utf8Bytes(name));
    const cursor = backend.scan({ bucket, view, isTransient: true });
    const isComplete = await scanRows(cursor, nextSlice, ({ key, value }) => {
      if (isSkipped(bucket, key)) return;
      crc.add(key);
      crc.add(value);
    });
    if (!isComplete) return undefined;
  }
  return crc.digest();
}

function isSkipped(bucket: Bucket, key: Uint8Array): boolean {
  return bucket === Bucket.meta && SKIPPED_META.some((skipped) => equalBytes(skipped, key));
}
