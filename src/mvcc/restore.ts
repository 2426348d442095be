/** Rebuilds the key index and the attachments of leases from bucket `key`. */
import type { Revision } from '../base/ids.ts';
import { BackendError, type BackendRow, type KeyRow } from '../base/ports/backend.ts';
import { runInTurns, type Steps } from '../base/steps.ts';
import { KeyValue, WireError } from '../pb/index.ts';
import type { BackendMeta } from './backend/meta.ts';
import { RevisionGaps } from './backend/revision-gaps.ts';
import { type RevisionKey, readRevisionKey } from './backend/revision-key.ts';
import { SUBS_MAX } from './index/revision-tag.ts';
import { PREFETCHED_KEYS } from './key-index.ts';
import { COMPACT_NONE, REVISION_EMPTY, type RevisionState } from './revision-state.ts';
import type { StorePorts } from './store-ports.ts';

/** The progress of a restore. */
export interface RestoreProgress {
  readonly rows: number;
  /** Main revision of the last row. */
  readonly revision: Revision;
  /** Total size, keys and values, of the rows so far. */
  readonly rowBytes: number;
}

/** Inputs of `Store.restore` other than the rows of bucket `key`. */
export interface StoreStart {
  readonly meta: CompactionMeta;
  readonly onProgress: (progress: RestoreProgress) => void;
}

export interface RestoredState extends RevisionState {
  /** Total size, keys and values, of all rows in the bucket. */
  readonly rowBytes: number;
}

/** The last scheduled and the last finished compaction, from `loadMeta`. */
export type CompactionMeta = Pick<BackendMeta, 'scheduledCompactRev' | 'finishedCompactRev'>;

/**
 * Scans the bucket in slices into an empty index and an empty cache. Keys are attached only to
 * leases that exist, so the lessor must be restored first. Rejects with BACKEND_CORRUPT if a row
 * cannot be decoded, or a revision above the compact revision is missing.
 */
export async function restoreState(
  ports: StorePorts,
  meta: CompactionMeta,
  onProgress: (progress: RestoreProgress) => void,
): Promise<RestoredState> {
  const { scheduledCompactRev: scheduled, finishedCompactRev: finished } = meta;
  const compact = Math.max(scheduled ?? COMPACT_NONE, finished ?? COMPACT_NONE);
  const restorer = new RowRestorer(ports, new RevisionGaps(compact));
  const run = (steps: Steps): Promise<void> => runInTurns(steps, () => ports.yieldTurn());
  ports.index.startLoading();
  const cursor = ports.backend.scanKeys();
  try {
    for (;;) {
      const rows = await cursor.next(PREFETCHED_KEYS);
      if (rows.length === 0) break;
      await run(ports.index.reserve(rows.length));
      restorer.addAll(rows);
      onProgress(restorer.progress);
    }
  } finally {
    await cursor.close();
  }
  await run(ports.index.finishLoading());
  // The last revisions may have no rows, if they were deletes and have been compacted.
  const { revision, rowBytes } = restorer.progress;
  return { current: Math.max(REVISION_EMPTY, revision, compact), compact, rowBytes };
}

class RowRestorer {
  readonly #ports: StorePorts;
  readonly #gaps: RevisionGaps;
  #rows = 0;
  #revision: Revision = 0;
  #rowBytes = 0;

  constructor(ports: StorePorts, gaps: RevisionGaps) {
    this.#ports = ports;
    this.#gaps = gaps;
  }

  get progress(): RestoreProgress {
    return { rows: this.#rows, revision: this.#revision, rowBytes: this.#rowBytes };
  }

  /** Call for all rows, in order. */
  addAll(rows: readonly KeyRow[]): void {
    const kvs = rows.map(decodeRow);
    this.#ports.index.prefetch(kvs.map(({ key }) => key));
    for (let at = 0; at < rows.length; at++) this.#add(rows[at] as KeyRow, kvs[at] as KeyValue);
  }

  #add(row: KeyRow, kv: KeyValue): void {
    const at = readRevisionKey(row.key);
    if (at.sub >= SUBS_MAX) {
      const message = `invalid revision ${at.main}/${at.sub} in the backend: the sub-revision is too large`;
      throw new BackendError('BACKEND_CORRUPT', message);
    }
    this.#gaps.accept(at.main);
    this.#rows++;
    this.#revision = at.main;
    const valueBytes = row.value.length + (row.omittedBytes ?? 0);
    this.#rowBytes += row.key.length + valueBytes;
    // `etcdutl snapshot restore --bump-revision` leaves a row without a key, only for its revision.
    if (kv.key.length === 0) return void this.#ports.index.keylessRevisions.push(at.main);
    if (!at.tombstone) checkCounters(kv, at);
    const slot = this.#ports.index.restore(kv.key, {
      main: at.main,
      sub: at.sub,
      tombstone: at.tombstone,
      createMain: kv.createRevision,
      version: kv.version,
    });
    this.#ports.index.setRowBytes(slot, valueBytes);
    if (at.tombstone || row.omittedBytes !== undefined) this.#ports.values.remove(slot);
    else this.#ports.values.offer(slot, row.value);
    // Each row replaces the lease of an older row of its key.
    const { leases } = this.#ports;
    if (kv.lease !== 0n && leases.exists(kv.lease)) leases.attach(kv.lease, slot, kv.key);
    else leases.detach(slot);
  }
}

/** Throws BACKEND_CORRUPT unless the row's revisions and version are consistent with its key. */
function checkCounters({ createRevision, modRevision, version }: KeyValue, at: RevisionKey): void {
  const isOwn = modRevision === at.main;
  const isCreated = createRevision >= 1 && createRevision <= at.main && version >= 1;
  if (isOwn && isCreated) return;
  const found = `create_revision ${createRevision}, mod_revision ${modRevision}, version ${version}`;
  const message = `the KeyValue stored at revision ${at.main}/${at.sub} does not match that revision: ${found}`;
  throw new BackendError('BACKEND_CORRUPT', message);
}

/** Throws BACKEND_CORRUPT. */
export function decodeRow({ key, value }: BackendRow): KeyValue {
  try {
    return KeyValue.decode(value);
  } catch (error) {
    if (!(error instanceof WireError)) throw error;
    const at = readRevisionKey(key);
    const message = `failed to decode the KeyValue stored at revision ${at.main}/${at.sub}`;
    throw new BackendError('BACKEND_CORRUPT', message, error);
  }
}
