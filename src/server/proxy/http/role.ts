/** Decides by the data directory whether a process is a member or a proxy. */
import type { FileSystem } from '../../../base/ports/file-system.ts';
import type { Logger } from '../../../base/ports/logger.ts';
import { walExists } from '../../../wal/index.ts';
import { V2ProxyError } from './v2-proxy-error.ts';

export interface DataPlaces {
  readonly dataDir: string;
  /** Folder of a member's log; empty if it lies inside the data directory. */
  readonly walDir: string;
}

export function proxyFolder(dataDir: string): string {
  return `${dataDir}/proxy`;
}

/**
 * The role of the process when it ran before; undefined when it did not. Throws V2_PROXY_DATA_DIR when
 * it was both.
 */
export function formerRole(
  { dataDir, walDir }: DataPlaces,
  files: Pick<FileSystem, 'stat' | 'list'>,
  logger: Logger,
): 'member' | 'proxy' | undefined {
  const member = `${dataDir}/member`;
  const isProxy = files.stat(proxyFolder(dataDir)) !== undefined;
  if (files.stat(member) === undefined) return isProxy ? 'proxy' : undefined;
  if (!isProxy) return 'member';
  if (walExists(files as FileSystem, walDir || `${member}/wal`)) {
    throw new V2ProxyError(
      'V2_PROXY_DATA_DIR',
      'invalid datadir; both member and proxy directories exist',
    );
  }
  // A member of etcd makes its database before it hears that its cluster is full.
  logger.warn('ignoring a leftover member directory that has no WAL', { folder: member });
  return 'proxy';
}
