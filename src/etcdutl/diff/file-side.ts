/** A snapshot or database file as one side of a comparison. Only its key index is in memory. */
import { defined } from '../../base/assert.ts';
import { utf8Bytes } from '../../base/utf8.ts';
import type { BboltFile } from '../../bbolt/index.ts';
import { MetaKey, readRevisionKey, revisionKey } from '../../mvcc/index.ts';
import { KeyValue } from '../../pb/index.ts';
import { fileSource } from '../offline/database-source.ts';
import { OfflineError } from '../offline/errors.ts';
import { RowIndex, type UsageQuery } from '../offline/usage.ts';
import type { Side } from './compare-sides.ts';

export async function fileSide(name: string, file: BboltFile, query: UsageQuery): Promise<Side> {
  const bucket = file.bucket(utf8Bytes('key'));
  if (bucket === undefined)
    throw new OfflineError('OFFLINE_REFUSED', 'not an etcd database: it has no bucket "key"');
  const rows = new RowIndex(query);
  for await (const slice of fileSource(file).rows('key')) rows.add(slice);
  const { index, revision } = rows.finish();
  // A compaction can have removed the row of the last revision.
  const compacted = file.bucket(utf8Bytes('meta'))?.get(MetaKey.scheduledCompactRev);
  return {
    name,
    isFile: true,
    revision: Math.max(revision, compacted === undefined ? 0 : readRevisionKey(compacted).main),
    read: async (span, limit) => {
      const slots = index.liveSlots(span, limit + 1);
      const found = slots.slice(0, limit).map((slot) => {
        const row = bucket.get(revisionKey(index.modMain(slot), index.modSub(slot)));
        return KeyValue.decode(defined(row, 'the file has each row of its index'));
      });
      return { rows: found, more: slots.length > limit };
    },
  };
}
