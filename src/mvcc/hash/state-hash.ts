/** Hash of all of the replicated state, bucket by bucket (Maintenance.Hash): a tool for tests. */
import { equalBytes } from '../../base/bytes.ts';
import { RunningCrc32c } from '../../base/crc32c.ts';
import { type BackendView, Bucket, NAMED_BUCKETS } from '../../base/ports/backend.ts';
import { utf8Bytes } from '../../base/utf8.ts';
import { MetaKey } from '../backend/meta.ts';
import type { StorePorts } from '../store-ports.ts';
import { SCAN_ROWS } from './row-scan.ts';

/** Rows of bucket `meta` that differ between members with the same state. */
const SKIPPED_META = [MetaKey.consistentIndex, MetaKey.term, MetaKey.storageVersion];

/** Hashes `view` in slices. Returns undefined if `shouldContinue` stops it early. */
export async function hashState(
  { backend, yieldTurn }: Pick<StorePorts, 'backend' | 'yieldTurn'>,
  view: BackendView,
  shouldContinue: () => boolean,
): Promise<number | undefined> {
  const crc = new RunningCrc32c();
  for (const [name, bucket] of NAMED_BUCKETS) {
    crc.add(utf8Bytes(name));
    const cursor = backend.scan({ bucket, view, isTransient: true });
    try {
      for (;;) {
        const rows = await cursor.next(SCAN_ROWS);
        if (rows.length === 0) break;
        await yieldTurn();
        if (!shouldContinue()) return undefined;
        for (const { key, value } of rows) {
          if (isSkipped(bucket, key)) continue;
          crc.add(key);
          crc.add(value);
        }
      }
    } finally {
      await cursor.close();
    }
  }
  return crc.digest();
}

function isSkipped(bucket: Bucket, key: Uint8Array): boolean {
  return bucket === Bucket.meta && SKIPPED_META.some((skipped) => equalBytes(skipped, key));
}
