/** Computes the KV hash directly from the rows of bucket `key`, without a running store. */
import type { Revision } from '../../base/ids.ts';
import type { BackendRow } from '../../base/ports/backend.ts';
import { KeyValue } from '../../pb/index.ts';
import { readRevisionKey } from '../backend/revision-key.ts';
import type { OrMvccError } from '../errors.ts';
import { KeyIndex } from '../key-index.ts';
import {
  COMPACT_NONE,
  checkReadable,
  REVISION_EMPTY,
  type RevisionState,
} from '../revision-state.ts';
import type { RevisionHash } from './hashes.ts';
import { KeptRows } from './kept-rows.ts';
import { type HashSpan, KvHash } from './kv-hash.ts';

export interface HashedRows {
  /** The rows of bucket `key` in order, slice by slice; the same at each call. */
  readonly rows: () => AsyncIterable<readonly BackendRow[]>;
  /** The higher of scheduledCompactRev and finishedCompactRev; undefined if neither is set. */
  readonly compactRevision: Revision | undefined;
}

/**
 * The hash that a store with these rows would return for `revision` (0: the last one). Reads the
 * rows twice and, if there was a compaction, builds an index of all keys. Throws BACKEND_CORRUPT or
 * WireError for malformed rows, and propagates errors from `rows`.
 */
export async function hashRows(
  { rows, compactRevision }: HashedRows,
  revision: Revision,
): Promise<OrMvccError<RevisionHash>> {
  const index = new KeyIndex();
  const compact = compactRevision ?? COMPACT_NONE;
  const last = await indexRows(rows(), compact === COMPACT_NONE ? undefined : index);
  const state: RevisionState = { compact, current: Math.max(REVISION_EMPTY, last, compact) };
  const error = revision > 0 ? checkReadable(revision, state) : undefined;
  if (error !== undefined) return error;
  const span = { compactRevision: compact, revision: revision === 0 ? state.current : revision };
  return { ...span, hash: await hashSpan(rows(), span, new KeptRows(index, span.revision)) };
}

/** Returns the revision of the last row, 0 without any. */
async function indexRows(
  slices: AsyncIterable<readonly BackendRow[]>,
  index: KeyIndex | undefined,
): Promise<Revision> {
  let last: Revision = 0;
  for await (const slice of slices) {
    for (const { key: rowKey, value } of slice) {
      const { main, sub, tombstone } = readRevisionKey(rowKey);
      last = main;
      if (index === undefined) continue;
      const { key, createRevision: createMain, version } = KeyValue.decode(value);
      // `snapshot restore --bump-revision` leaves a row without a key, only for its revision.
      if (key.length > 0) index.restore(key, { main, sub, tombstone, createMain, version });
      else index.keylessRevisions.push(main);
    }
  }
  return last;
}

async function hashSpan(
  slices: AsyncIterable<readonly BackendRow[]>,
  span: HashSpan,
  kept: KeptRows,
): Promise<number> {
  const hash = new KvHash(span);
  for await (const slice of slices) {
    for (const { key: rowKey, value } of slice) {
      const row = { ...readRevisionKey(rowKey), rowKey, value };
      if (row.main > span.revision) return hash.value;
      hash.add(row, () => kept.isLive(row));
    }
  }
  return hash.value;
}
