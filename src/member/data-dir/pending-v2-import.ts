/**
 * The v2 keys found during an in-place migration from etcd. Every member must get them, so they
 * cannot be written to the keyspace directly. They are staged in the member-local bucket until the
 * cluster has imported them.
 */
import { fromLatin1, latin1 } from '../../base/bytes.ts';
import { type Backend, Bucket } from '../../base/ports/backend.ts';
import type { BucketWriter } from '../../base/ports/bucket-writer.ts';
import type { Row } from '../../v2/index.ts';
import { allRows } from '../cluster/stored-membership.ts';

const PREFIX = 'v2-import/';

export function savePendingV2Rows(writer: BucketWriter, { key, value }: Row): void {
  writer.put(Bucket.own, fromLatin1(PREFIX + key), value);
}

export async function loadPendingV2Rows(backend: Pick<Backend, 'scan'>): Promise<Row[]> {
  const rows = await allRows(backend, Bucket.own);
  return rows
    .map(({ key, value }) => ({ key: latin1(key), value }))
    .filter(({ key }) => key.startsWith(PREFIX))
    .map(({ key, value }) => ({ key: key.slice(PREFIX.length), value }));
}

/** Removes staged rows that are no longer needed. */
export function removePendingV2Rows(writer: BucketWriter, rows: readonly Row[]): void {
  for (const { key } of rows) writer.remove(Bucket.own, fromLatin1(PREFIX + key));
}
