/**
 * The ordered key-value store under the replicated state: etcd's buckets, kept in LevelDB.
 *
 * Rows of one bucket are ordered bytewise by key. A committed batch is atomic and, because
 * commits are synchronous on disk, durable. Operations after `close` reject with BACKEND_CLOSED.
 */
import { CodedError } from '../coded-error.ts';

/**
 * Buckets, in the byte order of etcd's names, and `own` for what etcd has no place for.
 * The number is the bucket's key prefix in LevelDB: never renumber.
 */
export const Bucket = {
  own: 0x01,
  alarm: 0x10,
  auth: 0x11,
  authRoles: 0x12,
  authUsers: 0x13,
  cluster: 0x14,
  key: 0x15,
  lease: 0x16,
  members: 0x17,
  membersRemoved: 0x18,
  meta: 0x19,
} as const;

export type Bucket = (typeof Bucket)[keyof typeof Bucket];

/** etcd's buckets by their names, in the order of these; all are there, empty or not. */
export const NAMED_BUCKETS: readonly (readonly [name: string, bucket: Bucket])[] = [
  ['alarm', Bucket.alarm],
  ['auth', Bucket.auth],
  ['authRoles', Bucket.authRoles],
  ['authUsers', Bucket.authUsers],
  ['cluster', Bucket.cluster],
  ['key', Bucket.key],
  ['lease', Bucket.lease],
  ['members', Bucket.members],
  ['members_removed', Bucket.membersRemoved],
  ['meta', Bucket.meta],
];

export type BackendErrorCode =
  | 'BACKEND_LOCKED'
  | 'BACKEND_CLOSED'
  | 'BACKEND_CORRUPT'
  | 'BACKEND_IO'
  /** Space could not be reclaimed for lack of space. The backend is intact and stays usable. */
  | 'BACKEND_NO_SPACE';

/** Thrown when the store cannot be opened, read or written. */
export class BackendError extends CodedError<BackendErrorCode> {
  override readonly name = 'BackendError';

  constructor(code: BackendErrorCode, message: string, cause?: unknown) {
    super(code, message, { cause });
  }
}

export function isNoSpace(error: unknown): error is BackendError {
  return error instanceof BackendError && error.code === 'BACKEND_NO_SPACE';
}

/** How Node and LevelDB end the message for EIO and ENOENT. LevelDB gives no error number. */
const DATA_LOST = /: (?:i\/o error|input\/output error|no such file or directory)$/i;

/**
 * Whether stored data is lost: it is corrupt, the disk cannot read it, or its file is missing. False
 * for errors that say nothing about the data, such as a full disk or too many open files.
 */
export function isCorruption(error: unknown): boolean {
  if (!(error instanceof BackendError)) return false;
  if (error.code === 'BACKEND_IO') return DATA_LOST.test(error.message);
  return error.code === 'BACKEND_CORRUPT';
}

/** One atomic change. Bytes are copied at the call: the caller may reuse its buffers. */
export interface BackendBatch {
  put(bucket: Bucket, key: Uint8Array, value: Uint8Array): void;
  remove(bucket: Bucket, key: Uint8Array): void;
  /** Number of put and remove calls so far. */
  readonly operations: number;
  /** Writes and syncs; the batch must not be used again. Rejects with BackendError. */
  commit(): Promise<void>;
  /** Gives the batch up without writing it. */
  discard(): Promise<void>;
}

/** A pinned, immutable view of the store; must be closed. */
export interface BackendView {
  close(): Promise<void>;
}

export interface BackendRow {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}

/** A row of bucket `key` whose KeyValue may lack the user's value. */
export interface KeyRow extends BackendRow {
  /** How much shorter `value` is than the stored one; undefined if it is the stored one. */
  readonly omittedBytes?: number;
}

export interface ScanOptions {
  readonly bucket: Bucket;
  /** First key, inclusive; absent = start of the bucket. */
  readonly from?: Uint8Array;
  /** Last key, exclusive; absent = end of the bucket. */
  readonly to?: Uint8Array;
  readonly reverse?: boolean;
  readonly view?: BackendView;
  /**
   * Lets the cursor reuse its memory: rows are valid only until the next call of `next` or `close`.
   * A long scan then leaves no garbage, whose collection would stall requests.
   */
  readonly isTransient?: boolean;
}

/** A place between two rows: before `key` of `bucket`, or before the bucket's first row. */
export interface BackendPlace {
  readonly bucket: Bucket;
  readonly key?: Uint8Array;
}

/** Rows in [from, to); without `from` or `to`, from the first or to the last of all rows. */
export interface BackendSpan {
  readonly from?: BackendPlace | undefined;
  readonly to?: BackendPlace | undefined;
}

/**
 * Rows in order; without a view it pins the store as it was when the scan began. Must be closed.
 */
export interface BackendCursor<Row = BackendRow> {
  /** Up to `rowsMax` further rows; an empty array at the end. One call at a time. */
  next(rowsMax: number): Promise<Row[]>;
  close(): Promise<void>;
}

export interface Backend {
  /** Reads one row and blocks until it is there: for the apply path, on a cache miss. */
  getSync(bucket: Bucket, key: Uint8Array): Uint8Array | undefined;
  /** Reads rows off the main thread; the result is in the order of `keys`. */
  getMany(
    bucket: Bucket,
    keys: readonly Uint8Array[],
    view?: BackendView,
  ): Promise<(Uint8Array | undefined)[]>;
  /** An upper bound for the length of a value in bucket `key`, with which a reader plans its memory. */
  valueBytesMax(key: Uint8Array): number;
  /** Whether {@link getSync} is likely to wait for the disk, going by recent reads. */
  readonly isCold: boolean;
  batch(): BackendBatch;
  view(): BackendView;
  /** A scan of a whole bucket may reject at its end, with BACKEND_CORRUPT: rows were lost or added. */
  scan(options: ScanOptions): BackendCursor;
  /** Verifies all that is stored except the rows of bucket `key`. Rejects with BackendError. */
  verify?(): Promise<void>;
  /**
   * Scans all of bucket `key` for a start, which needs no values: those that are left out are not
   * verified either. Nothing may be committed until the cursor is closed.
   */
  scanKeys(): BackendCursor<KeyRow>;
  /**
   * For filling a new backend that a crash discards: commits resolve before they are durable, until
   * the returned function is called. That resolves when they all are, or rejects with BackendError.
   */
  deferSyncs?(): () => Promise<void>;
  /**
   * Gives the space of removed rows in the span back to the disk. Resolves when it has ended;
   * everything else goes on meanwhile. What an open view or cursor still shows may stay.
   * Rejects with BACKEND_NO_SPACE before it would fill the disk.
   */
  compact(span: BackendSpan): Promise<void>;
  /** Whether the disk has space to record the removal of `rows` rows, beside what must be written. */
  hasSpaceToRemove(rows: number): Promise<boolean>;
  /** Bytes on disk, those of removed rows included until their space is given back. */
  sizeBytes(): Promise<number>;
  /** Bytes on disk that removed rows still take, as far as they are known. */
  readonly garbageBytes: number;
  close(): Promise<void>;
}
