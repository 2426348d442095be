/** Decides what a start does with `member/snap/db` when there is a state in `member/kv` as well. */
import type { LogIndex } from '../../base/ids.ts';
import { BboltError } from '../../bbolt/index.ts';
import { SnapshotError } from '../snapshot/snapshot-error.ts';
import { prevails } from './db-fingerprint.ts';
import type { EtcdDbFiles } from './etcd-db-files.ts';
import type { OpenState } from './recover-state.ts';

export type DatabaseChoice =
  /** The database is the member's state: there is no other, or etcd has run on it since. */
  | { readonly kind: 'take-over' }
  /** `member/kv` has all that the database has. */
  | { readonly kind: 'known'; readonly index: LogIndex }
  /** The database cannot be read. The WAL and `member/kv` have to prove that it is not needed. */
  | { readonly kind: 'unreadable'; readonly error: Error }
  /** A stop of etcd-ts wrote the database, and both the WAL and `member/kv` were rolled back since. */
  | { readonly kind: 'newer'; readonly index: LogIndex }
  /** The database does not fit the WAL, and nothing shows why. */
  | { readonly kind: 'unfit'; readonly index: LogIndex; readonly isTooOld: boolean };

export interface WalRange {
  /** Index of the snapshot that the WAL is read from. */
  readonly begins: LogIndex;
  /** Reads the WAL to find its last index. */
  readonly last: () => LogIndex;
}

/** Changes nothing. Throws WalError and FileError. */
export function chooseDatabase(own: OpenState, former: EtcdDbFiles, wal: WalRange): DatabaseChoice {
  const ownIndex = own.meta.consistentIndex;
  if (ownIndex === 0) return { kind: 'take-over' };
  let print: EtcdDbFiles['print'];
  try {
    print = former.print;
  } catch (error) {
    if (!isUnreadable(error)) throw error;
    return { kind: 'unreadable', error };
  }
  const { index } = print;
  if (prevails({ ...own, index: ownIndex }, print)) return { kind: 'known', index };
  const last = wal.last();
  const isOwnUsable = ownIndex >= wal.begins && ownIndex <= last;
  if (!isOwnUsable) return { kind: 'take-over' };
  if (index > last && former.isUntouchedCopy) return { kind: 'newer', index };
  const isTooOld = index < wal.begins && former.snapshotAt(wal.begins) === undefined;
  return index > last || isTooOld ? { kind: 'unfit', index, isTooOld } : { kind: 'take-over' };
}

/** Whether opening a database has failed because of its content. */
export function isUnreadable(error: unknown): error is BboltError | SnapshotError {
  return error instanceof BboltError || error instanceof SnapshotError;
}
