/** The versions of a key, or of a range of keys, that a running cluster still has, through etcd's API. */
import { copyBytes } from '../../base/bytes.ts';
import { KeyValue, KVService, type RangeRequest, SortOrder, SortTarget } from '../../pb/index.ts';
import type { Session } from '../../server/client/session.ts';
import type { KeyEvent, ReadHistory } from './key-history.ts';

export interface KeyVersion extends KeyEvent {
  /** For a deletion, the deleted version; undefined if that is compacted. */
  readonly row: KeyValue | undefined;
}

export interface KeyVersions {
  /** Newest first. */
  readonly versions: readonly KeyVersion[];
  /** 0 if the cluster has all its history. */
  readonly compactRevision: number;
}

/** The newest `limit` versions. `readHistory` must be that of `keys`. Rejects with RpcError. */
export async function keyVersions(
  keys: Pick<RangeRequest, 'key' | 'rangeEnd'>,
  limit: number,
  {
    session,
    readHistory,
  }: { readonly session: Pick<Session, 'call'>; readonly readHistory: ReadHistory },
): Promise<KeyVersions> {
  const { Range } = KVService.methods;
  const end = (await session.call(Range, { ...keys, countOnly: true })).header?.revision ?? 0;
  const rowAt = async (key: Uint8Array, revision: number): Promise<KeyValue | undefined> => {
    const [row] = (await session.call(Range, { key, revision })).kvs;
    return row && KeyValue.decode(row);
  };
  let [start, events] = [1, [] as KeyEvent[]];
  while (start <= end) {
    events = [];
    const compacted = await readHistory(start, end, (event) => {
      if (event.revision > end) return;
      if (events.push({ ...event, key: copyBytes(event.key) }) > limit) events.shift();
    });
    if (compacted === undefined) break;
    start = compacted;
  }
  const versions: KeyVersion[] = [];
  for (const event of events.toReversed()) {
    const at = event.isDelete ? event.revision - 1 : event.revision;
    versions.push({ ...event, row: at < start ? undefined : await rowAt(event.key, at) });
  }
  if (start === 1) return { versions, compactRevision: 0 };
  if (versions.length === limit) return { versions, compactRevision: start };
  // The versions that were current at the compaction have no events any more.
  const { kvs } = await session.call(Range, {
    ...keys,
    revision: start,
    maxModRevision: start - 1,
    sortTarget: SortTarget.MOD,
    sortOrder: SortOrder.DESCEND,
    limit: limit - versions.length,
    keysOnly: true,
  });
  for (const { key, modRevision: revision } of kvs.map((row) => KeyValue.decode(row)))
    versions.push({ key, revision, isDelete: false, row: await rowAt(key, start) });
  return { versions, compactRevision: start };
}
