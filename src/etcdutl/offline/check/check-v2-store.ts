/**
 * Checks for user data in the v2 store, like `etcdutl check v2store` of 3.5. Neither etcd 3.6 nor,
 * by default, etcd-ts starts on a directory with such data.
 */

import { CodedError } from '../../../base/coded-error.ts';
import type { FileSystem } from '../../../base/ports/file-system.ts';
import { decodeRequest, isMembershipV2 } from '../../../member/apply/entry-data.ts';
import { readV2Store } from '../../../member/cluster/v2-store.ts';
import { type Entry, EntryType } from '../../../pb/index.ts';
import { walExists } from '../../../wal/index.ts';
import { OfflineError } from '../errors.ts';
import type { DataDirPaths } from '../open-data-dir.ts';
import { readStoppedLog, type StoppedLog } from '../stopped-log.ts';

/**
 * Throws OFFLINE_REFUSED, with etcdutl's text, if the snapshot or the WAL has v2 user data. A
 * directory without a WAL passes.
 */
export function checkV2Store(paths: DataDirPaths, files: FileSystem): void {
  if (!walExists(files, paths.wal)) return;
  const log = readLog(paths, files);
  const inStore = log.snapshot?.data !== undefined && hasContent(log.snapshot.data);
  const inLog = log.entries.some(isClientV2Request);
  if (inStore && inLog)
    throw offlineError('detected custom v2 content in both v2store and WAL records');
  if (inStore) throw offlineError('detected custom content in v2store');
  if (inLog) throw offlineError('detected custom v2 content in WAL records');
}

function readLog(paths: DataDirPaths, files: FileSystem): StoppedLog {
  try {
    return readStoppedLog(paths, files);
  } catch (error) {
    if (!(error instanceof CodedError)) throw error;
    throw offlineError(`failed to read WAL: ${error.message}`, error);
  }
}

function hasContent(document: Uint8Array): boolean {
  try {
    return readV2Store(document).hasUserContent;
  } catch (error) {
    if (!(error instanceof CodedError)) throw error;
    throw offlineError(`failed to recover v2store from snapshot: ${error.message}`, error);
  }
}

/**
 * Whether an entry is a client's v2 request. etcd 3.5 also uses v2 requests internally, to publish
 * member attributes and the cluster version.
 */
function isClientV2Request({ type, data }: Entry): boolean {
  if (type !== EntryType.EntryNormal || data === undefined || data.length === 0) return false;
  const request = decodeRequest(data);
  return 'path' in request && !isMembershipV2(request);
}

function offlineError(message: string, cause?: unknown): OfflineError {
  return new OfflineError('OFFLINE_REFUSED', message, cause);
}
