/** The entries on disk that a crash may have kept from the backup. */
import type { FileSystem } from '../../../base/ports/file-system.ts';
import type { Logger } from '../../../base/ports/logger.ts';
import type { Entry } from '../../../pb/index.ts';
import { entriesBefore } from '../../../wal/index.ts';
import type { OpenedStorage } from '../../storage/open-storage.ts';

/**
 * The entries before those of `storage`: under load, raft takes snapshots more often than segments are uploaded. To be
 * called before anything is written to the WAL.
 */
export function entriesBeforeSnapshot(
  { position, snapshot }: Pick<OpenedStorage, 'position' | 'snapshot'>,
  { files, logger }: { readonly files: FileSystem; readonly logger: Logger },
): Entry[] {
  if (snapshot.index === 0) return [];
  try {
    return entriesBefore({ files, directory: position.directory, start: snapshot });
  } catch (error) {
    logger.warn('failed to read older entries of the WAL for the backup', { error });
    return [];
  }
}
