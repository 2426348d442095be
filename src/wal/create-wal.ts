import { assert } from '../base/assert.ts';
import type { FileSystem } from '../base/ports/file-system.ts';
import { HardState, WalSnapshot } from '../pb/index.ts';
import { writeZerosAhead } from './first-segment.ts';
import { RecordType } from './record.ts';
import { RecordFramer } from './record-framer.ts';
import { addSegmentHeader, SEGMENT_BYTES } from './segment-header.ts';
import { formatSegmentName, parentOf, walExists } from './segment-name.ts';
import { asWalError, WalError } from './wal-error.ts';
import type { WalPosition } from './wal-position.ts';

export interface CreateWalOptions {
  readonly files: FileSystem;
  /** Absolute path without a trailing slash. Its parent directory must exist. */
  readonly directory: string;
  /** Encoded WalMetadata of this member. */
  readonly metadata: Uint8Array;
  readonly segmentBytes?: number;
}

/**
 * Creates the WAL of a new member: one segment with its header and the empty snapshot record. The
 * WAL is built in a temporary directory and then renamed, so a crash leaves either a complete WAL
 * or none. If `directory` already exists, only the segment is renamed into it, because it may be a
 * mount point or contain other files. Throws WAL_EXISTS and WAL_IO.
 */
export function createWal(options: CreateWalOptions): WalPosition {
  const { files, directory, metadata } = options;
  assert(/[^/]$/.test(directory), 'the path of the WAL directory must end in a name');
  try {
    if (walExists(files, directory)) throw new WalError('WAL_EXISTS', 'wal: file already exists');
    const segment = { sequence: 0, firstIndex: 0 };
    const hardState = HardState.create();
    const framer = new RecordFramer(0);
    addSegmentHeader(framer, { metadata, hardState });
    framer.add(RecordType.snapshot, WalSnapshot.encode(WalSnapshot.create()));

    const directoryExists = files.stat(directory) !== undefined;
    const name = formatSegmentName(segment);
    const temporary = directoryExists ? `${directory}/0.tmp` : `${directory}.tmp`;
    files.removeTree(temporary);
    if (!directoryExists) files.makeDirectory(temporary);
    const file = files.open(directoryExists ? temporary : `${temporary}/${name}`, 'create');
    try {
      file.write(framer.frames(), 0);
      file.preallocate(options.segmentBytes ?? SEGMENT_BYTES);
      writeZerosAhead(file, 0, framer.length);
      file.dataSync();
    } finally {
      file.close();
    }
    if (!directoryExists) files.syncDirectory(temporary);
    files.rename(temporary, directoryExists ? `${directory}/${name}` : directory);
    files.syncDirectory(directoryExists ? directory : parentOf(directory));
    return {
      directory,
      segment,
      offset: framer.length,
      crc: framer.crc,
      metadata,
      hardState,
      lastIndex: 0,
      snapshotIndex: 0,
    };
  } catch (error) {
    throw asWalError(error);
  }
}
