/**
 * Checks that a WAL was written together with the database (STORAGE-I20). Neither file names the other,
 * and a restore may reuse the IDs and restarts the indexes, so the evidence is what both formats have anyway.
 */
import { EMPTY_BYTES, equalBytes } from '../../base/bytes.ts';
import type { LogIndex, MemberId } from '../../base/ids.ts';
import type { FileSystem } from '../../base/ports/file-system.ts';
import { type Entry, EntryType, type Snapshot } from '../../pb/index.ts';
import { confChangeOf } from '../../raft/index.ts';
import {
  readWal,
  restoredSnapshot,
  validSnapshots,
  type WalContents,
  WalError,
  walExists,
} from '../../wal/index.ts';
import { memberChangeOf } from '../apply/conf-changes.ts';
import { decodeEntryWith } from '../apply/entry-errors.ts';
import { hasPublished, hexId } from '../cluster/member.ts';
import type { ServerError } from '../cluster/server-error.ts';
import type { Membership } from '../cluster/stored-membership.ts';
import { idsIn } from '../state-transfer/snapshot-membership.ts';
import { WalMismatchError, walIdentity } from './wal-checks.ts';

/** The only member in a copy that `etcdutl backup` has made. That command rewrites both files. */
export const BACKUP_PLACEHOLDER = 'etcdctl-v2-backup';

export interface ReadLog extends WalContents {
  readonly directory: string;
  /** The snapshot that `entries` follow. */
  readonly snapshot: Snapshot | undefined;
}

export interface DatabaseFacts {
  readonly memberDirectory: string;
  readonly index: LogIndex;
  readonly membership: Membership;
  /** etcdutl-ts or etcd-ts wrote it as a file, and no server has run on it since. */
  readonly isUntouched: boolean;
}

/** Throws WalMismatchError. `log` must reach the database's index. */
export function checkWalOwner(log: ReadLog, database: DatabaseFacts, files: FileSystem): void {
  if (database.membership.members.some(({ name }) => name === BACKUP_PLACEHOLDER)) return;
  const inner = innerWal(log, `${database.memberDirectory}/wal`, files);
  const reject = (cause: string): ServerError =>
    new WalMismatchError(
      'SERVER_START_REFUSED',
      `the WAL in ${log.directory} does not belong to the database in ${database.memberDirectory}: ${cause}`,
    );
  // If the database has outgrown the WAL beside it, the member has run with `log` since.
  if (inner === undefined || beginning(log) + inner.entries.length >= database.index) {
    if (predatesRestore(log, database, inner, files))
      throw reject('it is from before the restore of that database');
    if (inner !== undefined && !continues(log, inner, database.index))
      throw reject('it differs from the WAL that fits that database');
  }
  if (sharesMember(log, database, files)) return;
  const { nodeID, clusterID } = walIdentity(log.metadata);
  throw reject(
    `it is that of member ${hexId(nodeID)} of cluster ${hexId(clusterID)}, and the database has only other members`,
  );
}

function beginning({ snapshot }: ReadLog): LogIndex {
  return snapshot?.metadata.index ?? 0;
}

/** A restore writes a .snap file, and records it in the new WAL. */
function predatesRestore(
  log: ReadLog,
  { memberDirectory, index, membership, isUntouched }: DatabaseFacts,
  inner: WalContents | undefined,
  files: FileSystem,
): boolean {
  const restored = restoredSnapshot(files, `${memberDirectory}/snap`);
  if (restored === undefined || restored.index > index) return false;
  const isRecorded =
    restored.index <= beginning(log) ||
    validSnapshots(files, log.directory).some(
      (one) => one.index === restored.index && one.term === 1,
    );
  if (!isRecorded) return true;
  // An earlier restore has left the same record. Later entries are then from before this restore, unless
  // a server has run on this database, and was killed before its first backend commit.
  if (index > restored.index || log.hardState.commit <= index) return false;
  if (isUntouched || (inner !== undefined && inner.hardState.commit <= index)) return true;
  const modifiedMs = (path: string): number => files.stat(path)?.modifiedMs ?? 0;
  return (
    !membership.members.some(hasPublished) &&
    files
      .list(log.directory)
      .every((name) => modifiedMs(`${log.directory}/${name}`) < modifiedMs(restored.path))
  );
}

/** The WAL inside the data directory, if `log` is another one, and both can be read from the same snapshot. */
function innerWal(log: ReadLog, directory: string, files: FileSystem): WalContents | undefined {
  if (directory === log.directory || !walExists(files, directory)) return undefined;
  try {
    return readWal({ files, directory, start: log.snapshot?.metadata ?? { index: 0, term: 0 } });
  } catch (error) {
    if (error instanceof WalError) return undefined;
    throw error;
  }
}

/** Whether `log` has all that `inner` is known to have committed, as it does if it began as a copy. */
function continues(log: ReadLog, inner: WalContents, applied: LogIndex): boolean {
  const committed = Math.max(applied, inner.hardState.commit);
  const isShared = ({ index, term, data = EMPTY_BYTES }: Entry, at: number): boolean =>
    index > committed ||
    (term === log.entries[at]?.term && equalBytes(data, log.entries[at].data ?? EMPTY_BYTES));
  return equalBytes(inner.metadata, log.metadata) && inner.entries.every(isShared);
}

/** Old releases of etcd neglect the database's members, so one ID that both know is enough. */
function sharesMember(
  log: ReadLog,
  { membership, index }: DatabaseFacts,
  files: FileSystem,
): boolean {
  const { nodeID } = walIdentity(log.metadata);
  const known = new Set([...membership.members.map(({ id }) => id), ...membership.removed]);
  // Without a member that has started, the rows prove nothing.
  if (known.has(nodeID) || membership.members.every(({ name }) => name === '')) return true;
  // A restore by etcd 3.4 leaves the old members in the database, until the new ones publish themselves.
  const start = log.snapshot?.metadata;
  const isIdle = log.entries.every(
    (entry) => entry.index > index || (entry.data?.length ?? 0) === 0,
  );
  if (isIdle && start?.term === 1 && start.confState.voters.includes(nodeID)) return true;
  // A member that has joined applies its own addition only after the earlier entries.
  const logged: MemberId[] = [
    ...validSnapshots(files, log.directory).flatMap(({ confState }) =>
      confState ? [...idsIn(confState)] : [],
    ),
    ...log.entries.flatMap((entry) =>
      entry.type === EntryType.EntryNormal
        ? []
        : (memberChangeOf(decodeEntryWith(entry, confChangeOf))?.nodeId ?? []),
    ),
  ];
  return logged.some((id) => known.has(id));
}
