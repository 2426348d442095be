import { CodedError } from '../base/coded-error.ts';
import { FileError } from '../base/ports/file-system.ts';

export type WalErrorCode =
  /** `createWal` found an existing WAL. */
  | 'WAL_EXISTS'
  /** The directory contains no segment. */
  | 'WAL_NOT_FOUND'
  /** No segment starts at or before the requested snapshot. */
  | 'WAL_NO_SEGMENT'
  /** A segment is missing between two others. */
  | 'WAL_SEQUENCE'
  /** A record's checksum is wrong, and a torn write does not explain it. */
  | 'WAL_CRC_MISMATCH'
  /** Invalid data that neither a correct writer nor a torn write can produce. */
  | 'WAL_CORRUPT'
  /** The last record was only partly written; `openWal` repairs this. */
  | 'WAL_TORN'
  /** A record of a type this version does not know. */
  | 'WAL_UNKNOWN_RECORD'
  /** Segments of different members or clusters. */
  | 'WAL_METADATA_CONFLICT'
  /** The WAL has no record of the requested snapshot. */
  | 'WAL_SNAPSHOT_NOT_FOUND'
  /** The WAL has a different term at a snapshot's index. */
  | 'WAL_SNAPSHOT_MISMATCH'
  /** The entries are not contiguous, or committed entries are missing. */
  | 'WAL_GAP'
  /** An empty .snap file. */
  | 'SNAP_EMPTY'
  | 'SNAP_CRC_MISMATCH'
  /** A .snap file that cannot be decoded. */
  | 'SNAP_CORRUPT'
  /** A file operation failed; `cause` is the FileError. */
  | 'WAL_IO'
  /**
   * An earlier operation failed. The contents of the disk are unknown, so nothing more is written.
   */
  | 'WAL_FAILED'
  /** The writer was closed. */
  | 'WAL_CLOSED';

/** The location of a corrupt record. */
export interface WalLocation {
  /** Base name of the segment file. */
  readonly file: string;
  /** Byte offset of the record's frame. Everything before it is valid. */
  readonly offset: number;
}

/**
 * Thrown when the WAL cannot be created, read or written. Messages match etcd's where etcd has one.
 */
export class WalError extends CodedError<WalErrorCode> {
  override readonly name = 'WalError';
  /** Set if a segment is corrupt. */
  readonly location: WalLocation | undefined;

  constructor(
    code: WalErrorCode,
    message: string,
    details: { location?: WalLocation; cause?: unknown } = {},
  ) {
    const { location, cause } = details;
    const at =
      location === undefined ? '' : `: in file '${location.file}' at position: ${location.offset}`;
    super(code, message + at, { cause });
    this.location = location;
  }
}

/** Wraps a FileError as WAL_IO; returns any other error unchanged. */
export function asWalError(error: unknown): unknown {
  if (!(error instanceof FileError)) return error;
  return new WalError('WAL_IO', `wal: ${error.message}`, { cause: error });
}
