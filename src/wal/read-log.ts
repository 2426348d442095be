import type { FileSystem } from '../base/ports/file-system.ts';
import { FileWindow } from './file-window.ts';
import { formatSegmentName, type SegmentName } from './segment-name.ts';
import { type LogRecord, SegmentReader } from './segment-reader.ts';
import { WalError } from './wal-error.ts';

/** The end of the WAL, where the next record will be written. */
export interface LogEnd {
  /** Byte offset in the last segment. */
  readonly offset: number;
  /** Running checksum. */
  readonly crc: number;
  /** The WAL_TORN error, if there is a torn write at `offset`. */
  readonly torn: WalError | undefined;
}

/**
 * Calls `visit` for every record of `segments`, in order. The checksum chain starts from the first
 * segment's crc record and must be unbroken to the end. A torn write is treated as the end of the
 * WAL; other corruption throws, as in {@link SegmentReader}.
 */
export function readLog(
  source: { readonly files: FileSystem; readonly directory: string },
  segments: readonly SegmentName[],
  visit: (record: LogRecord) => void,
): LogEnd {
  let end: LogEnd | undefined;
  for (const [position, segment] of segments.entries()) {
    const name = formatSegmentName(segment);
    const file = source.files.open(`${source.directory}/${name}`, 'read');
    try {
      const isLast = position === segments.length - 1;
      const window = new FileWindow(file);
      const reader = new SegmentReader({ window, name, crc: end?.crc, isLast });
      const torn = readSegment(reader, visit);
      end = { offset: reader.offset, crc: reader.crc, torn };
    } finally {
      file.close();
    }
  }
  return end ?? { offset: 0, crc: 0, torn: undefined };
}

/** Returns the WAL_TORN error if the segment ends in a torn write. */
function readSegment(
  reader: SegmentReader,
  visit: (record: LogRecord) => void,
): WalError | undefined {
  try {
    for (let record = reader.next(); record !== undefined; record = reader.next()) visit(record);
    return undefined;
  } catch (error) {
    if (error instanceof WalError && error.code === 'WAL_TORN') return error;
    throw error;
  }
}
