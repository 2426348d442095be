/** The `--data-dir` and `--wal-dir` flags of the commands that work on a stopped member. */

import { resolve } from 'node:path';
import type { Logger } from '../../base/ports/logger.ts';
import type { CommandFlag, CommandFlagValues } from '../../cli/cobra/flag.ts';
import { otherOwner } from '../../server/platform/files/other-owner.ts';
import { type DataDirPaths, dataDirPaths } from '../offline/open-data-dir.ts';

export const DATA_DIR_FLAG: CommandFlag = {
  name: 'data-dir',
  type: 'string',
  about: 'Path to the data directory of a stopped member (required)',
  isRequired: true,
};

export const WAL_DIR_FLAG: CommandFlag = {
  name: 'wal-dir',
  type: 'string',
  about: "Path to the member's WAL directory, if it is outside the data directory",
};

export function pathsOf(flags: CommandFlagValues): DataDirPaths {
  const walDir = flags.text('wal-dir');
  return dataDirPaths(resolve(flags.text('data-dir')), walDir === '' ? undefined : resolve(walDir));
}

/**
 * Warns if root runs the command on another user's data directory. It does not chown the new files:
 * root cannot do that safely under paths that another user controls.
 */
export function warnOfOwner(dataDir: string, logger: Logger): void {
  const directory = resolve(dataDir, 'member');
  const owner = otherOwner(directory);
  if (owner === undefined) return;
  logger.warn(
    `new files will belong to root; before you start the member, run chown -R ${owner} ${directory}`,
  );
}
