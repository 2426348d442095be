/**
 * Handles files that are newer than the WAL. They remain when an earlier copy of the data directory
 * is put back over it without emptying it first.
 *
 * A backend that is merely ahead of its WAL is still rejected: the WAL may have lost acknowledged
 * writes. Files are moved only if the backend was rolled back too, and nothing is deleted.
 */
import { basename, dirname } from 'node:path';
import type { LogIndex } from '../../base/ids.ts';
import type { FileSystem } from '../../base/ports/file-system.ts';
import type { Logger } from '../../base/ports/logger.ts';
import { mkdirDurable } from './durable-mkdir.ts';
import { freePath } from './free-path.ts';

export interface LeftoverFiles {
  readonly paths: readonly string[];
  /** The last raft entry whose effects they hold. */
  readonly index: LogIndex;
}

/** Moves the files to a new directory `member/newer-than-wal[.N]`. Throws FileError. */
export function setAsideNewerFiles(
  { paths, index }: LeftoverFiles,
  { memberDir, walEnd }: { readonly memberDir: string; readonly walEnd: LogIndex },
  { files, logger }: { readonly files: FileSystem; readonly logger: Logger },
): void {
  const aside = freePath(files, `${memberDir}/newer-than-wal`);
  mkdirDurable(files, aside);
  // Newest first: if a crash interrupts this, the next start still detects the oldest leftover log.
  for (const path of paths.toReversed()) {
    files.rename(path, `${aside}/${basename(path)}`);
    files.syncDirectory(aside);
    files.syncDirectory(dirname(path));
  }
  logger.warn(
    'the data directory was overwritten with an earlier copy; moved the newer files aside and starting from that copy',
    {
      'newer-files': paths,
      'moved-to': aside,
      'newer-index': index,
      'wal-last-index': walEnd,
    },
  );
}
