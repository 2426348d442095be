/**
 * Replaces a member's data with new data, and keeps the old. The data directory and the WAL may be
 * mount points on different disks, so each is staged and kept inside itself, and only renamed.
 *
 * One rename, of the staging directory to {@link REBUILD_READY}, decides. Before it, the old data is
 * untouched. After it, no member starts until {@link finishReplacement} has completed.
 */
import { dirname, join, resolve, sep } from 'node:path';
import { parseLike } from '../../base/parse-like.ts';
import type { FileSystem } from '../../base/ports/file-system.ts';
import { utf8Bytes, utf8Text } from '../../base/utf8.ts';
import { mkdirDurable } from '../../member/data-dir/durable-mkdir.ts';
import { freeName } from '../../member/data-dir/free-path.ts';
import { REBUILD_READY } from '../../member/data-dir/unfinished-directory.ts';
import type { Gift } from '../../server/platform/files/give-to-owner.ts';
import { OfflineError } from '../offline/errors.ts';
import { type DataDirPaths, dataDirPaths } from '../offline/open-data-dir.ts';

const STAGING = 'rebuild.tmp';
const KEPT = 'before-rebuild';
const PLAN = 'plan.json';

export interface Replacement {
  /** The member's WAL directory. */
  readonly wal: string;
  /** The name under which the old data is kept. */
  readonly kept: string;
  /** What to print when it is complete. */
  readonly summary: string;
}

export interface Staging {
  /** Where to write the new data. */
  readonly paths: DataDirPaths;
  /** A directory for temporary files. */
  readonly scratch: string;
}

/**
 * Throws if `member` cannot be exchanged by a rename. That fails for a mount point, and takes a link
 * or an inner mount away with the old data, so that the new data would be on another disk.
 */
export function checkMovable(paths: DataDirPaths, isMountOrLink: (path: string) => boolean): void {
  const path = [paths.member, ...(hasSeparateWal(paths) ? [] : [paths.wal])].find(isMountOrLink);
  if (path === undefined) return;
  const text = `${path} is a mount point or a link, so it cannot be exchanged; nothing was changed`;
  const hint =
    path === paths.member
      ? 'move its content into a directory "member" on the same volume, and make the parent of that the --data-dir, also in the settings of the member'
      : `give that directory a path outside ${paths.member}, remove the mount or the link, and make that path the --wal-dir, also in the settings of the member`;
  throw Object.assign(new OfflineError('OFFLINE_REFUSED', text), { hint });
}

/** Removes what an interrupted run has staged, and creates the directories again. */
export function beginStaging(paths: DataDirPaths, files: FileSystem): Staging {
  discardStaging(paths, files);
  const scratch = join(paths.dataDir, STAGING, 'scratch');
  mkdirDurable(files, scratch);
  return { paths: stagedPaths(paths, STAGING), scratch };
}

/** Does nothing once the replacement is decided, since it then needs the staged WAL. */
export function discardStaging(paths: DataDirPaths, files: FileSystem): void {
  if (files.stat(join(paths.dataDir, REBUILD_READY)) !== undefined) return;
  for (const path of [join(paths.dataDir, STAGING), walStaging(paths)]) files.removeTree(path);
}

/** What the member must be able to open of the staged data. */
export function stagedGift(paths: DataDirPaths, files: FileSystem): Gift {
  const contents = [join(paths.dataDir, STAGING)];
  if (!hasSeparateWal(paths)) return { contents };
  // The staging has created the WAL's directory if that was lost.
  const directories = files.list(paths.wal).length === 1 ? [paths.wal] : [];
  return { contents: [...contents, walStaging(paths)], directories };
}

/** A name for the old data that is free in both directories. */
export function keptName({ dataDir, wal }: DataDirPaths, files: FileSystem): string {
  const isTaken = (name: string): boolean =>
    [dataDir, wal].some((directory) => files.stat(join(directory, name)) !== undefined);
  return freeName(isTaken, KEPT, '');
}

/** The directories in which the old data is kept. */
export function keptDirectories(paths: DataDirPaths, kept: string): string[] {
  return [paths.dataDir, ...(hasSeparateWal(paths) ? [paths.wal] : [])].map((one) =>
    join(one, kept),
  );
}

export function decideReplacement(
  { dataDir }: DataDirPaths,
  plan: Replacement,
  files: FileSystem,
): void {
  const staging = join(dataDir, STAGING);
  files.removeTree(join(staging, 'scratch'));
  const file = files.open(join(staging, PLAN), 'create');
  try {
    file.write(utf8Bytes(JSON.stringify(plan)), 0);
    file.dataSync();
  } finally {
    file.close();
  }
  files.syncDirectory(staging);
  move(staging, join(dataDir, REBUILD_READY), files);
}

/** The replacement that an interrupted run has decided. Throws if that run had another WAL directory. */
export function decidedReplacement(
  paths: DataDirPaths,
  files: FileSystem,
): Replacement | undefined {
  const ready = join(paths.dataDir, REBUILD_READY);
  if (files.stat(ready) === undefined) return undefined;
  const path = join(ready, PLAN);
  const plan = parseLike({ wal: '', kept: '', summary: '' }, utf8Text(files.readFile(path)) ?? '');
  if (plan?.wal === paths.wal) return plan;
  throw new OfflineError(
    'OFFLINE_REFUSED',
    plan === undefined
      ? `${path} is corrupt`
      : `the interrupted rebuild had the WAL in ${plan.wal}, not in ${paths.wal}; run it with the same settings`,
  );
}

/** Can be repeated after an interruption: the new WAL arrives last, so until then any segment is old. */
export function finishReplacement(
  paths: DataDirPaths,
  { kept }: Replacement,
  files: FileSystem,
): void {
  const staged = stagedPaths(paths, REBUILD_READY);
  const moveSegments = (from: string, to: string): void => {
    if (!hasSeparateWal(paths) || files.stat(from) === undefined) return;
    for (const name of files.list(from).filter((one) => /\.wal(\.broken)?$/.test(one)))
      move(join(from, name), join(to, name), files);
  };
  if (files.stat(staged.member) !== undefined) {
    moveSegments(paths.wal, join(paths.wal, kept));
    if (files.stat(paths.member) !== undefined)
      move(paths.member, join(paths.dataDir, kept, 'member'), files);
    move(staged.member, paths.member, files);
  }
  // An interrupted run may have left this rename unsynced.
  files.syncDirectory(paths.dataDir);
  moveSegments(staged.wal, paths.wal);
  files.syncDirectory(paths.wal);
  move(join(paths.dataDir, REBUILD_READY), join(paths.dataDir, STAGING), files);
  discardStaging(paths, files);
}

function hasSeparateWal({ member, wal }: DataDirPaths): boolean {
  return !wal.startsWith(member + sep);
}

function walStaging({ wal }: DataDirPaths): string {
  return join(wal, 'rebuild-wal.tmp');
}

function stagedPaths(paths: DataDirPaths, name: string): DataDirPaths {
  const dataDir = join(paths.dataDir, name, 'new');
  if (hasSeparateWal(paths)) return dataDirPaths(dataDir, join(walStaging(paths), 'new'));
  return dataDirPaths(dataDir);
}

/** A durable rename that never replaces anything. */
function move(from: string, to: string, files: FileSystem): void {
  if (files.stat(to) !== undefined) {
    const text = `failed to move ${from}: ${to} exists. If a server has run since the rebuild was interrupted, move what it has created away`;
    throw new OfflineError('OFFLINE_REFUSED', text);
  }
  mkdirDurable(files, dirname(to));
  files.rename(from, to);
  for (const directory of new Set([dirname(to), dirname(from)])) files.syncDirectory(directory);
}

/** The paths of a member with these settings. Throws if its WAL could not be moved with its data. */
export function memberPaths(settings: { dataDir: string; walDir: string }): DataDirPaths {
  const standard = dataDirPaths(resolve(settings.dataDir));
  const paths = dataDirPaths(standard.dataDir, resolve(settings.walDir || standard.wal));
  if (hasSeparateWal(paths) ? paths.wal !== paths.member : paths.wal === standard.wal) return paths;
  const text = `--wal-dir is inside ${paths.member}; move the WAL to ${standard.wal} or out of that directory, and change the setting`;
  throw new OfflineError('OFFLINE_REFUSED', text);
}
