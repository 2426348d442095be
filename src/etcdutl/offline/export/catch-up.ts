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

/**
 * Applies all entries that the member can prove to be committed. Rejects with OFFLINE_REFUSED if
 * the member has no data yet, or with any startup error.
 */
export async function catchUp(storage: OpenedStorage, ports: OfflineStatePorts): Promise<CaughtUp> {
  if (storage.isNew) throw new OfflineError('OFFLINE_REFUSED', 'the member has no data yet');
  const { entries, meta, confState } = storage;
  const committed = provenCommit(storage);
  const pending = entries.filter(({ index }) => index > meta.consistentIndex && index <= committed);
  const voting = pending.length === 0 ? confState : await applyPending(storage, pending, ports);
  const { consistentIndex: index, term } = await loadMeta(storage.backend);
  const unsure = entries.filter((entry) => entry.index > index);
  const known = [...voting.voters, ...voting.learners];
  const alone = unsure.length === 0 && known.every((id) => id === storage.member);
  return { place: { index, term, confState: voting }, unsure, isAlone: alone };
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
