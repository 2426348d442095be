/**
 * Implements `--force-new-cluster`, which turns a member into a single-member cluster after quorum
 * is lost. It drops the entries that are not known to be committed, and appends committed conf
 * changes that remove all other members.
 */

import { EMPTY_BYTES } from '../../base/bytes.ts';
import type { LogIndex, MemberId } from '../../base/ids.ts';
import { utf8Bytes } from '../../base/utf8.ts';
import { ConfChange, ConfChangeType, type Entry, EntryType } from '../../pb/index.ts';
import { encodeBatch, type LogWriter } from '../../wal/index.ts';
import { decodeEntryWith } from '../apply/entry-errors.ts';
import { memberJson, promoteJson } from '../cluster/member.ts';
import { withLastRemovalCommitted } from './last-voter.ts';
import type { OpenedStorage } from './open-storage.ts';

const { ConfChangeAddNode, ConfChangeAddLearnerNode, ConfChangeRemoveNode } = ConfChangeType;

/**
 * Resolves with the updated storage once the new entries are synced. `peerURLs` are used if the
 * raft log does not list this member yet. Rejects with WalError if the write fails.
 */
export function forceNewCluster(
  storage: OpenedStorage,
  peerURLs: readonly string[],
  log: LogWriter,
): Promise<OpenedStorage> {
  const { hardState, member } = storage;
  const commit = provenCommit(storage);
  const kept = storage.entries.filter(({ index }) => index <= commit);
  const changes = changesToSingleMember(configurationOf(storage, kept), member, peerURLs);
  const added = changes.map((change, at): Entry => {
    const index: LogIndex = commit + 1 + at;
    const data = ConfChange.encode(ConfChange.create(change));
    return { type: EntryType.EntryConfChange, term: hardState.term, index, data };
  });
  const forced = { ...hardState, commit: commit + added.length };
  return new Promise((resolve, reject) => {
    log.append(encodeBatch(added, forced), (error) => {
      if (error === undefined) {
        resolve({ ...storage, entries: [...kept, ...added], hardState: forced });
      } else reject(error);
    });
  });
}

type Stored = Pick<OpenedStorage, 'confState' | 'entries' | 'hardState' | 'meta' | 'member'>;

/**
 * The last entry that a stopped member can prove to be committed. The stored commit index may lag,
 * but applied implies committed, and a sole voter commits every entry that it has on disk.
 */
export function provenCommit(stored: Stored): LogIndex {
  const { entries, meta, member } = stored;
  const { commit } = withLastRemovalCommitted(stored, meta.consistentIndex);
  const known = Math.max(commit, meta.consistentIndex);
  const roles = configurationOf(
    stored,
    entries.filter(({ index }) => index <= known),
  );
  const voters = [...roles].filter(([, role]) => role === 'voter');
  const isSoleVoter = voters.length === 1 && roles.get(member) === 'voter';
  return isSoleVoter ? Math.max(known, entries.at(-1)?.index ?? 0) : known;
}

type Role = 'voter' | 'learner';

/**
 * The cluster's members and their roles after `entries`. Every conf change is assumed to take
 * effect, even one that apply would reject.
 */
function configurationOf(
  { confState, meta }: Stored,
  entries: readonly Entry[],
): Map<MemberId, Role> {
  const roles = new Map<MemberId, Role>();
  for (const id of confState.voters) roles.set(id, 'voter');
  for (const id of confState.learners) roles.set(id, 'learner');
  for (const { type, nodeId } of changesOf(entries, meta.consistentIndex)) {
    if (type === ConfChangeRemoveNode) roles.delete(nodeId);
    if (type === ConfChangeAddNode) roles.set(nodeId, 'voter');
    if (type === ConfChangeAddLearnerNode) roles.set(nodeId, 'learner');
  }
  return roles;
}

/** The conf changes in the entries after index `applied`. */
function changesOf(entries: readonly Entry[], applied: LogIndex): ConfChange[] {
  return entries
    .filter(({ index, type }) => index > applied && type === EntryType.EntryConfChange)
    .map((entry) => decodeEntryWith(entry, ({ data }) => ConfChange.decode(data ?? EMPTY_BYTES)));
}

/**
 * The conf changes that leave `member` as the only member. It is made a voter first, because a
 * cluster must always have one.
 */
function changesToSingleMember(
  roles: ReadonlyMap<MemberId, Role>,
  member: MemberId,
  peerURLs: readonly string[],
): Partial<ConfChange>[] {
  const others = [...roles.keys()].filter((id) => id !== member);
  const removals = others
    .sort((a, b) => (a < b ? -1 : 1))
    .map((nodeId) => ({ type: ConfChangeRemoveNode, nodeId }));
  const role = roles.get(member);
  if (role === 'voter') return removals;
  const json =
    role === 'learner'
      ? promoteJson(member)
      : memberJson({ id: member, peerURLs, isLearner: false, name: '', clientURLs: [] });
  return [{ type: ConfChangeAddNode, nodeId: member, context: utf8Bytes(json) }, ...removals];
}
