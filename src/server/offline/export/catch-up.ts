/**
 * Applies the entries that a stopped member's log has and its state has not: an export must not
 * leave out what was acknowledged just before the member was killed. They are applied by the code
 * that a running member uses, and written in the same batches, so a start can go on from there.
 */

import { loadMeta } from '../../../mvcc/index.ts';
import type { ConfState, Entry, SnapshotMetadata } from '../../../pb/index.ts';
import { isAlone } from '../../storage/force-new-cluster.ts';
import type { OpenedStorage } from '../../storage/open-storage.ts';
import { OfflineError } from '../errors.ts';
import { OfflineState, type OfflineStatePorts } from '../offline-state.ts';

export interface CaughtUp {
  /** The last entry that is in the state, and who votes at that point. */
  readonly place: SnapshotMetadata;
  /** Entries behind `place`. Whether they are committed is not known to this member. */
  readonly unsure: readonly Entry[];
  /** The member is the only one of its cluster, and its state has all that its log holds. */
  readonly isAlone: boolean;
}

/**
 * Applies all committed entries: for a member that is alone everything in its log, as no other
 * member can disagree; otherwise what is committed according to its hard state. Rejects with
 * OFFLINE_REFUSED for a member that has no state yet, and with what a start rejects with.
 */
export async function catchUp(storage: OpenedStorage, ports: OfflineStatePorts): Promise<CaughtUp> {
  if (storage.isNew) throw new OfflineError('OFFLINE_REFUSED', 'the member has no data yet');
  const { hardState, entries, meta, confState } = storage;
  const last = storage.snapshot.index + entries.length;
  const committed = isAlone(storage) ? last : Math.max(hardState.commit, meta.consistentIndex);
  const pending = entries.filter(({ index }) => index > meta.consistentIndex && index <= committed);
  const voting = pending.length === 0 ? confState : await applied(storage, pending, ports);
  const { consistentIndex: index, term } = await loadMeta(storage.backend);
  const unsure = entries.filter((entry) => entry.index > index);
  const known = [...voting.voters, ...voting.learners];
  const alone = unsure.length === 0 && known.every((id) => id === storage.member);
  return { place: { index, term, confState: voting }, unsure, isAlone: alone };
}

/** Applies the entries and writes them to disk. Resolves to who votes after the last of them. */
async function applied(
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
