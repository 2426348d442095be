/** Adds remedies for the operator to startup errors that are caused by inconsistent files. */
import { equalBytes } from '../../base/bytes.ts';
import { BackendError } from '../../base/ports/backend.ts';
import type { FileSystem } from '../../base/ports/file-system.ts';
import { shellQuote } from '../../base/shell-quote.ts';
import { WalError, walExists } from '../../wal/index.ts';
import { ServerError } from '../cluster/server-error.ts';
import { freePath } from './free-path.ts';
import { StateAheadError, WalMismatchError } from './wal-checks.ts';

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

/** Whether `member/wal` has a WAL that is not the one in `walDirectory`, nor a copy of it. */
export function hasOtherWal(
  memberDirectory: string,
  walDirectory: string,
  files: FileSystem,
): boolean {
  const inner = `${memberDirectory}/wal`;
  if (inner === walDirectory || !walExists(files, inner)) return false;
  const differs = (name: string): boolean =>
    files.stat(`${walDirectory}/${name}`) === undefined ||
    !equalBytes(files.readFile(`${inner}/${name}`), files.readFile(`${walDirectory}/${name}`));
  return files.list(inner).some((name) => name.endsWith('.wal') && differs(name));
}

/** Adds the remedy to an error of a start, or of its dry run. */
export function advise(
  error: unknown,
  options: { readonly dataDir: string; readonly walDir: string | undefined },
  files: FileSystem,
): void {
  const member = `${options.dataDir}/member`;
  const inner = `${member}/wal`;
  const { walDir = inner } = options;
  const mismatch =
    error instanceof Error && [error, error.cause].some((one) => one instanceof WalMismatchError);
  if (mismatch && hasOtherWal(member, walDir, files)) {
    const move = (from: string, to: string) => `mv ${shellQuote(from)} ${shellQuote(to)}`;
    const clear =
      files.stat(walDir) === undefined
        ? ''
        : `${move(walDir, freePath(files, `${walDir}.old`))} && `;
    error.message += `. There is another WAL in ${inner}`;
    const hint =
      `A restore or a start without --wal-dir has written ${inner}. To use that WAL, start without --wal-dir, ` +
      `or run ${clear}${move(inner, walDir)}. Only if it is an outdated copy, move it out of ${member} instead`;
    Object.assign(error, { hint });
    return;
  }
  if (mismatch) {
    const hint =
      'If this database was restored or last run with another --wal-dir, set that one. If its WAL is lost, ' +
      'move the data directory and the WAL away, and replace this member or restore a snapshot';
    Object.assign(error, { hint });
  }
  adviseOnMixedFiles(error, options);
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
  const walFlag = walDir === undefined ? '' : ` --wal-dir ${shellQuote(walDir)}`;
  const save = `etcdutl-ts snapshot save --data-dir ${shellQuote(dataDir)}${walFlag} state.db`;
  error.message += `; to save this member's backend as a snapshot, run ${save}`;
}

/** A leftover segment does not continue the copy's last one, or those in between were purged. */
function isBreakBetweenSegments(error: unknown): error is WalError {
  if (!(error instanceof WalError)) return false;
  if (error.code === 'WAL_SEQUENCE') return true;
  return error.code === 'WAL_CRC_MISMATCH' && error.location?.offset === 0;
}

function moveCommand(path: string, suffix: string): string {
  return `mv ${shellQuote(path)} ${shellQuote(`${path}.${suffix}`)}`;
}
