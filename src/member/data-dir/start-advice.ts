/** Adds remedies for the operator to startup errors that are caused by inconsistent files. */
import { BackendError } from '../../base/ports/backend.ts';
import { WalError } from '../../wal/index.ts';
import { ServerError } from '../cluster/server-error.ts';
import { StateAheadError } from './wal-checks.ts';

/** etcd's error for a database that is older than the newest raft snapshot. */
export const SNAPSHOT_FILE_MISSING =
  "failed to find database snapshot file (snap: snapshot file doesn't exist)";

/**
 * Adds a remedy to the error for a backend that does not match the WAL while an etcd database is
 * present. Usually the WAL and that database come from a restored snapshot, and the backend is left
 * over from before.
 */
export function withRestoreAdvice(
  error: unknown,
  folders: { member: string; wal: string },
): unknown {
  if (!(error instanceof ServerError)) return error;
  const { member, wal } = folders;
  const state = `${member}/kv`;
  const advice =
    `If ${member}/snap and ${wal} come from a restored snapshot or a backup, ${state} is left over ` +
    `from before. Move it away, and start again: ${moveCommand(state, 'before')}`;
  return new ServerError(error.code, `${error.message}. ${advice}`, error);
}

/** The error for a database that ends with entry `index` and does not match the WAL. */
export function unfitDatabase(
  database: string,
  { index, isTooOld }: { readonly index: number; readonly isTooOld: boolean },
): ServerError {
  const text =
    (isTooOld ? `${SNAPSHOT_FILE_MISSING}: ` : '') +
    `${database} ends with entry ${index} and does not fit the WAL, but member/kv does. ` +
    'If an earlier copy was put back over the data directory, or etcd was started on it by mistake, ' +
    `move the file away and start again: ${moveCommand(database, 'unfit')}. ` +
    'To use the data in the file instead, restore it with etcdutl-ts snapshot restore --skip-hash-check --bump-revision 1000000000 --mark-compacted';
  return new ServerError('SERVER_START_REFUSED', text);
}

/** Appends a remedy to `error.message` if a mix of older and newer files can cause that error. */
export function adviseOnMixedFiles(
  error: unknown,
  { dataDir, walDir }: { readonly dataDir: string; readonly walDir: string | undefined },
): void {
  const isWalMixed = isBreakBetweenSegments(error);
  const isMixed =
    isWalMixed ||
    error instanceof StateAheadError ||
    (error instanceof BackendError && error.code === 'BACKEND_CORRUPT');
  if (!isMixed) return;
  const member = `${dataDir}/member`;
  // A separate WAL is moved only if it is mixed itself: the operator may have no copy of it.
  const isWalApart = isWalMixed && walDir !== undefined && !walDir.startsWith(`${member}/`);
  const moves = (isWalApart ? [member, walDir] : [member]).map((path) =>
    moveCommand(path, 'mixed'),
  );
  error.message +=
    '. If an earlier copy was put back over the data directory, newer files are mixed into it: ' +
    `run ${moves.join(' && ')}, and put the copy back again. ` +
    'Otherwise replace this member, or restore a snapshot with --bump-revision 1000000000 --mark-compacted';
  if (!(error instanceof StateAheadError)) return;
  const walFlag = walDir === undefined ? '' : ` --wal-dir ${shellWord(walDir)}`;
  const save = `etcdutl-ts snapshot save --data-dir ${shellWord(dataDir)}${walFlag} state.db`;
  error.message += `; to save this member's backend as a snapshot, run ${save}`;
}

/** A leftover segment does not continue the copy's last one, or those in between were purged. */
function isBreakBetweenSegments(error: unknown): error is WalError {
  if (!(error instanceof WalError)) return false;
  if (error.code === 'WAL_SEQUENCE') return true;
  return error.code === 'WAL_CRC_MISMATCH' && error.location?.offset === 0;
}

function moveCommand(path: string, suffix: string): string {
  return `mv ${shellWord(path)} ${shellWord(`${path}.${suffix}`)}`;
}

export function shellWord(text: string): string {
  return /^[\w@%+=:,./-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`;
}
