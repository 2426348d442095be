/** Recovers from the WAL the entries that a crash may have kept from the backup. */
import type { FileSystem } from '../../base/ports/file-system.ts';
import type { Logger } from '../../base/ports/logger.ts';
import type { OpenedStorage } from '../../member/data-dir/open-storage.ts';
import type { Entry } from '../../pb/index.ts';
import { entriesBefore } from '../../wal/index.ts';

/**
 * The committed entries up to the last raft snapshot, which a normal start does not load. Under
 * load, raft snapshots are more frequent than segment uploads, so the backup may end before the
 * snapshot. Without these entries the member could not link its new series to the previous one.
 *
 * Usually reads two WAL segments. Must be called before anything is written to the WAL. A failure
 * is only logged, since the worst result is that the backup starts a new history.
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
