/** What an interrupted restore leaves in a data directory. */
import type { FileSystem } from '../../base/ports/file-system.ts';
import { walExists } from '../../wal/index.ts';
import { ServerError } from '../cluster/server-error.ts';

/** The suffix of directories that are still being written. */
export const UNFINISHED = '.unfinished';

/** Throws SERVER_START_REFUSED if a new, empty member would take the place of a restored one. */
export function checkNotUnfinished(
  { dataDir, walDir }: { readonly dataDir: string; readonly walDir: string | undefined },
  files: FileSystem,
): void {
  const memberDir = `${dataDir}/member`;
  const path = `${memberDir}${UNFINISHED}`;
  if (files.stat(path) === undefined || walExists(files, walDir ?? `${memberDir}/wal`)) return;
  throw new ServerError(
    'SERVER_START_REFUSED',
    `${path} is from a restore that is running or was interrupted: ` +
      'let it finish, or remove that directory and restore again',
  );
}
