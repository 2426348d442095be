/** Decides by the data directory whether a process is a member or a proxy. */
import type { FileSystem } from '../../base/ports/file-system.ts';
import type { Logger } from '../../base/ports/logger.ts';
import { walExists } from '../../wal/index.ts';
import { V2ProxyError } from './v2-proxy-error.ts';

export interface DataDirectories {
  readonly dataDir: string;
  /** The WAL directory; empty for the default inside the data directory. */
  readonly walDir: string;
}

export function proxyDirectory(dataDir: string): string {
  return `${dataDir}/proxy`;
}

/**
 * The role of the previous run; undefined on the first start. Throws V2_PROXY_DATA_DIR if the data
 * directory has both member and proxy data.
 */
export function previousRole(
  { dataDir, walDir }: DataDirectories,
  files: Pick<FileSystem, 'stat' | 'list'>,
  logger: Logger,
): 'member' | 'proxy' | undefined {
  const member = `${dataDir}/member`;
  const isProxy = files.stat(proxyDirectory(dataDir)) !== undefined;
  if (files.stat(member) === undefined) return isProxy ? 'proxy' : undefined;
  if (!isProxy) return 'member';
  if (walExists(files as FileSystem, walDir || `${member}/wal`)) {
    throw new V2ProxyError(
      'V2_PROXY_DATA_DIR',
      'invalid datadir; both member and proxy directories exist',
    );
  }
  // etcd creates its database before discovery reports a full cluster and it falls back to proxy.
  logger.warn('ignoring a leftover member directory that has no WAL', { folder: member });
  return 'proxy';
}
