/**
 * Applies the WAL entries that a stopped member's backend lacks, so that an export includes writes
 * acknowledged just before the member was killed. It uses the apply code and the batch format of a
 * running member, so the member can still start on the result.
 */

import { provenCommit } from '../../../member/data-dir/force-new-cluster.ts';
import type { OpenedStorage } from '../../../member/data-dir/open-storage.ts';
import { loadMeta } from '../../../mvcc/index.ts';
import type { ConfState, Entry, SnapshotMetadata } from '../../../pb/index.ts';
import { OfflineError } from '../errors.ts';
import { OfflineState, type OfflineStatePorts } from '../offline-state.ts';

export interface CaughtUp {
  /** The index, term and ConfState as of the last applied entry. */
  readonly place: SnapshotMetadata;
  /** The unapplied entries, which this member does not know to be committed. */
  readonly unsure: readonly Entry[];
  /** Whether this is a single-member cluster and every WAL entry is applied. */
  readonly isAlone: boolean;
}

/** An entry that members have failed to apply, and that is therefore committed. */
export type FailedEntry = Pick<Entry, 'index' | 'term'>;

/**
 * Applies all entries that the member can prove to be committed, or all before `failed`. Rejects with
 * OFFLINE_REFUSED if the member has no data yet, or with any startup error.
 */
export async function catchUp(
  storage: OpenedStorage,
  ports: OfflineStatePorts,
  failed?: FailedEntry,
): Promise<CaughtUp> {
  if (storage.isNew) throw new OfflineError('OFFLINE_REFUSED', 'the member has no data yet');
  const { entries, meta, confState } = storage;
  const committed = failed === undefined ? provenCommit(storage) : lastBefore(failed, storage);
  const pending = entries.filter(({ index }) => index > meta.consistentIndex && index <= committed);
  const voting = pending.length === 0 ? confState : await applyPending(storage, pending, ports);
  const { consistentIndex: index, term } = await loadMeta(storage.backend);
  const unsure = entries.filter((entry) => entry.index > index);
  const known = [...voting.voters, ...voting.learners];
  const alone = unsure.length === 0 && known.every((id) => id === storage.member);
  return { place: { index, term, confState: voting }, unsure, isAlone: alone };
}

/**
 * The stored commit index of a member that has crashed can lag behind acknowledged writes. But a WAL that
 * has the failed entry, by index and term, also has the committed entries before it (Log Matching).
 */
function lastBefore({ index, term }: FailedEntry, { entries, meta }: OpenedStorage): number {
  if (meta.consistentIndex >= index) {
    const text = `this member has applied entry ${index}, so leaving it out could lose acknowledged writes; omit --before-entry`;
    throw new OfflineError('OFFLINE_REFUSED', text);
  }
  if (entries.some((entry) => entry.index === index && entry.term === term)) return index - 1;
  const text = `this member's WAL has no entry ${index} of term ${term}, so it may lack acknowledged writes; check --before-entry, or use another member's data directory`;
  throw new OfflineError('OFFLINE_REFUSED', text);
}

/** Applies and persists the entries. Resolves to the resulting ConfState. */
async function applyPending(
  storage: OpenedStorage,
  pending: readonly Entry[],
  ports: OfflineStatePorts,
): Promise<ConfState> {
  const [first, last] = [pending[0]?.index, pending.at(-1)?.index];
  ports.logger.info('applying WAL entries that are not in the backend yet', { first, last });
  const offline = await OfflineState.open(storage, ports);
  await offline.apply(pending);
  await offline.close();
  return offline.confState;
}
