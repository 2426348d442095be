/** The versions of one key that a running cluster still has, through etcd's API. */
import { KeyValue, KVService } from '../../pb/index.ts';
import type { Session } from '../../server/client/session.ts';
import type { ReadHistory } from './key-history.ts';

export interface KeyVersion {
  readonly revision: number;
  readonly isDelete: boolean;
  /** For a deletion, the deleted version; undefined if that is compacted. */
  readonly row: KeyValue | undefined;
}

/** The newest `limit` versions, newest first. `readHistory` must be that of `key`. Rejects with RpcError. */
export async function keyVersions(
  key: Uint8Array,
  limit: number,
  {
    session,
    readHistory,
  }: { readonly session: Pick<Session, 'call'>; readonly readHistory: ReadHistory },
): Promise<KeyVersion[]> {
  const { Range } = KVService.methods;
  const end = (await session.call(Range, { key, countOnly: true })).header?.revision ?? 0;
  const rowAt = async (revision: number): Promise<KeyValue | undefined> => {
    const [row] = (await session.call(Range, { key, revision })).kvs;
    return row && KeyValue.decode(row);
  };
  let [start, events] = [1, [] as Omit<KeyVersion, 'row'>[]];
  while (start <= end) {
    events = [];
    const compacted = await readHistory(start, end, (event) => {
      if (event.revision > end) return;
      if (events.push({ revision: event.revision, isDelete: event.isDelete }) > limit)
        events.shift();
    });
    if (compacted === undefined) break;
    start = compacted;
  }
  const versions: KeyVersion[] = [];
  for (const { revision, isDelete } of events.toReversed()) {
    const at = isDelete ? revision - 1 : revision;
    versions.push({ revision, isDelete, row: at < start ? undefined : await rowAt(at) });
  }
  // The version that was current at the compaction has no event any more.
  const oldest = versions.length < limit && start > 1 ? await rowAt(start) : undefined;
  if (oldest !== undefined && oldest.modRevision < start)
    versions.push({ revision: oldest.modRevision, isDelete: false, row: oldest });
  return versions;
}
