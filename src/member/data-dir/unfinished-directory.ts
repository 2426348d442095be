/** What an interrupted restore or rebuild leaves in a data directory. */
import type { FileSystem } from '../../base/ports/file-system.ts';
import { walExists } from '../../wal/index.ts';
import { ServerError } from '../cluster/server-error.ts';

/** The suffix of directories that are still being written. */
export const UNFINISHED = '.unfinished';

/** Exists in the data directory while `etcdutl-ts rebuild` exchanges the old data for the new. */
export const REBUILD_READY = 'rebuild.ready';

/** Throws SERVER_START_REFUSED if the data may be partly old and partly new. */
export function checkNotRebuilding(dataDir: string, files: FileSystem): void {
  if (files.stat(`${dataDir}/${REBUILD_READY}`) === undefined) return;
  throw new ServerError(
    'SERVER_START_REFUSED',
    `a rebuild of ${dataDir} is running or was interrupted: run etcdutl-ts rebuild again, with the same settings`,
  );
}

/** Throws SERVER_START_REFUSED if a new, empty member would take the place of a restored one. */
export function checkNotUnfinished(
  { dataDir, walDir }: { readonly dataDir: string; readonly walDir: string | undefined },
  files: FileSystem,
): void {
  checkNotRebuilding(dataDir, files);
  const memberDir = `${dataDir}/member`;
  const path = `${memberDir}${UNFINISHED}`;
  if (files.stat(path) === undefined || walExists(files, walDir ?? `${memberDir}/wal`)) return;
  throw new ServerError(
    'SERVER_START_REFUSED',
    `${path} is from a restore that is running or was interrupted: ` +
      'let it finish, or remove that directory and restore again',
  );
}
