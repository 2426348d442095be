/** Decides what to do with `member/snap/db` at startup, given the backend in `member/kv`. */
import type { LogIndex } from '../../base/ids.ts';
import { BboltError } from '../../bbolt/index.ts';
import { SnapshotError } from '../state-transfer/snapshot-error.ts';
import { isBackendCurrent, isKnownIndex } from './db-fingerprint.ts';
import type { EtcdDbFiles } from './etcd-db-files.ts';
import type { OpenState } from './recover-state.ts';

export type DatabaseChoice =
  /**
   * Import the database: `member/kv` is empty or unusable, or etcd has run on the database since.
   */
  | { readonly kind: 'take-over' }
  /** `member/kv` contains everything that is in the database. */
  | { readonly kind: 'known'; readonly index: LogIndex }
  /** The database cannot be read. The WAL and `member/kv` have to prove that it is not needed. */
  | { readonly kind: 'unreadable'; readonly error: Error }
  /** etcd-ts wrote the database at shutdown, and the WAL and `member/kv` were rolled back since. */
  | { readonly kind: 'newer'; readonly index: LogIndex }
  /** The database does not match the WAL, for an unknown reason. */
  | { readonly kind: 'unfit'; readonly index: LogIndex; readonly isTooOld: boolean };

export interface WalRange {
  /** Index of the snapshot that the WAL is read from. */
  readonly begins: LogIndex;
  /** Reads the WAL to find its last index. */
  readonly last: () => LogIndex;
}

/** Changes nothing. Throws WalError and FileError. */
export function chooseDatabase(own: OpenState, etcdDb: EtcdDbFiles, wal: WalRange): DatabaseChoice {
  const ownIndex = own.meta.consistentIndex;
  if (ownIndex === 0) return { kind: 'take-over' };
  let fingerprint: EtcdDbFiles['fingerprint'];
  try {
    fingerprint = etcdDb.fingerprint;
  } catch (error) {
    if (!isUnreadable(error)) throw error;
    return { kind: 'unreadable', error };
  }
  const { index } = fingerprint;
  if (isBackendCurrent({ ...own, index: ownIndex }, fingerprint)) return { kind: 'known', index };
  const last = wal.last();
  const isOwnUsable = ownIndex >= wal.begins && ownIndex <= last;
  if (!isOwnUsable) return { kind: 'take-over' };
  if (index > last && etcdDb.isUntouchedCopy) return { kind: 'newer', index };
  const isTooOld = index < wal.begins && etcdDb.snapshotAt(wal.begins) === undefined;
  // etcd writes to an old export before it finds that it cannot start on it, but applies no entry.
  if (isTooOld && isKnownIndex(own.backend, index)) return { kind: 'known', index };
  return index > last || isTooOld ? { kind: 'unfit', index, isTooOld } : { kind: 'take-over' };
}

/** Whether opening a database has failed because of its content. */
export function isUnreadable(error: unknown): error is BboltError | SnapshotError {
  return error instanceof BboltError || error instanceof SnapshotError;
}
