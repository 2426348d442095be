/**
 * Tells whether clients have written to the v2 store, as `etcdutl check v2store` of 3.5 does. etcd
 * 3.6 does not start on a directory with such content, and neither do we.
 */

import { CodedError } from '../../../base/coded-error.ts';
import type { FileSystem } from '../../../base/ports/file-system.ts';
import { type Entry, EntryType } from '../../../pb/index.ts';
import { walExists } from '../../../wal/index.ts';
import { decodeRequest, isMembershipV2 } from '../../apply/entry-data.ts';
import { readV2Store } from '../../storage/v2-store.ts';
import { OfflineError } from '../errors.ts';
import type { DataDirPaths } from '../open-data-dir.ts';
import { readStoppedLog, type StoppedLog } from '../stopped-log.ts';

/**
 * Throws OFFLINE_REFUSED, with etcdutl's text, when the snapshot or the log has content of clients.
 * A directory without a log has none.
 */
export function checkV2Store(paths: DataDirPaths, files: FileSystem): void {
  if (!walExists(files, paths.wal)) return;
  const log = opened(paths, files);
  const inStore = log.snapshot?.data !== undefined && hasContent(log.snapshot.data);
  const inLog = log.entries.some(isOfClient);
  if (inStore && inLog) throw refused('detected custom v2 content in both v2store and WAL records');
  if (inStore) throw refused('detected custom content in v2store');
  if (inLog) throw refused('detected custom v2 content in WAL records');
}

function opened(paths: DataDirPaths, files: FileSystem): StoppedLog {
  try {
    return readStoppedLog(paths, files);
  } catch (error) {
    if (!(error instanceof CodedError)) throw error;
    throw refused(`failed to read WAL: ${error.message}`, error);
  }
}

function hasContent(document: Uint8Array): boolean {
  try {
    return readV2Store(document).hasUserContent;
  } catch (error) {
    if (!(error instanceof CodedError)) throw error;
    throw refused(`failed to recover v2store from snapshot: ${error.message}`, error);
  }
}

/**
 * Whether an entry is a v2 request of a client. Members of 3.5 make some, too: they publish their
 * name, their URLs and the cluster's version so.
 */
function isOfClient({ type, data }: Entry): boolean {
  if (type !== EntryType.EntryNormal || data === undefined || data.length === 0) return false;
  const request = decodeRequest(data);
  return 'path' in request && !isMembershipV2(request);
}

function refused(message: string, cause?: unknown): OfflineError {
  return new OfflineError('OFFLINE_REFUSED', message, cause);
}
