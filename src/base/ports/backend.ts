/**
 * The ordered key-value store under the replicated state: etcd's buckets, kept in LevelDB.
 *
 * Rows of one bucket are ordered bytewise by key. A committed batch is atomic and, because
 * commits are synchronous on disk, durable. Operations after `close` reject with BACKEND_CLOSED.
 */
import { CodedError } from '../coded-error.ts';

/**
 * etcd's buckets, in the byte order of their names, and `own` for data that only etcd-ts stores.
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

/** All of etcd's buckets with their names, sorted by name. */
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
  /** The disk is too full to defragment. The backend is intact and stays usable. */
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

/** Whether the backend could not write the applied state, or read it back. That is fatal anywhere. */
export function isBackendFailure(error: unknown): boolean {
  return error instanceof BackendError && ['BACKEND_IO', 'BACKEND_CORRUPT'].includes(error.code);
}

/** Matches Node's and LevelDB's messages for EIO and ENOENT. LevelDB reports no errno. */
const DATA_LOST = /: (?:i\/o error|input\/output error|no such file or directory)$/i;

/**
 * Whether stored data is lost: it is corrupt, the disk cannot read it, or its file is missing.
 * False for errors that say nothing about the data, such as a full disk or too many open files.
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
  /** Discards the batch without writing it. */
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
  /** How much shorter `value` is than the stored value; undefined if it is complete. */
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

/** A position between two rows: before `key` of `bucket`, or before the bucket's first row. */
export interface BackendPosition {
  readonly bucket: Bucket;
  readonly key?: Uint8Array;
}

/** The rows in [from, to). An omitted bound leaves that side unbounded. */
export interface BackendSpan {
  readonly from?: BackendPosition | undefined;
  readonly to?: BackendPosition | undefined;
}

/**
 * What a defragmentation removes. `all` leaves no removed value, which may be a secret. `worthwhile`
 * skips files that would be rewritten for little gain.
 */
export type GarbageScope = 'all' | 'worthwhile';

/** Iterates over rows in order, as of its view or else the start of the scan. Must be closed. */
export interface BackendCursor<Row = BackendRow> {
  /** Up to `rowsMax` further rows; an empty array at the end. One call at a time. */
  next(rowsMax: number): Promise<Row[]>;
  close(): Promise<void>;
}

/** `--quota-backend-bytes`, which a reload may change. Negative for no quota. */
export interface BackendQuota {
  readonly bytes: number;
}

/** `at` is the position of the row's key in the request. `row` is lent for the call. */
export type VisitRow = (at: number, row: Uint8Array) => void;

export interface Backend {
  /** Reads one row, and blocks. For startup, shutdown and offline tools. */
  getSync(bucket: Bucket, key: Uint8Array): Uint8Array | undefined;
  /** Reads rows off the main thread, in the order of `keys`. */
  getMany(bucket: Bucket, keys: readonly Uint8Array[]): Promise<(Uint8Array | undefined)[]>;
  /**
   * Reads rows of bucket `key` off the main thread, and visits each that exists once, mostly in order,
   * in a later task. An urgent read passes those that wait. After a failure, also of `visit`, it
   * rejects and visits no more.
   */
  visitRows(keys: readonly Uint8Array[], visit: VisitRow, isUrgent?: boolean): Promise<void>;
  /** Changes whenever the oldest read of bucket `key` makes progress; undefined if there is none. */
  readonly readPosition?: number | undefined;
  batch(): BackendBatch;
  view(): BackendView;
  /** A whole-bucket scan rejects at its end with BACKEND_CORRUPT if it finds lost or extra rows. */
  scan(options: ScanOptions): BackendCursor;
  /** Verifies all that is stored except the rows of bucket `key`. Rejects with BackendError. */
  verify?(): Promise<void>;
  /**
   * Scans all of bucket `key` at startup. Values may be omitted, and omitted values are not
   * verified. Nothing may be committed until the cursor is closed.
   */
  scanKeys(): BackendCursor<KeyRow>;
  /**
   * Lets commits resolve before they are durable, for filling a new backend that a crash discards.
   * The returned function ends this mode. It resolves when all commits are durable, or rejects with
   * BackendError.
   */
  deferSyncs?(): () => Promise<void>;
  /**
   * Reclaims the disk space of removed rows in the span, while reads and writes continue. Rows that
   * an open view or cursor can still see may stay on disk. Rejects with BACKEND_NO_SPACE before it
   * would fill the disk. The default scope is `all`.
   */
  compact(span: BackendSpan, scope?: GarbageScope): Promise<void>;
  /** Whether the disk has space to record the removal of `rows` rows, on top of required writes. */
  hasSpaceToRemove(rows: number): Promise<boolean>;
  /** Bytes on disk, including removed rows whose space is not reclaimed yet. */
  sizeBytes(): Promise<number>;
  /** Bytes on disk that removed rows still take, as far as they are known. */
  readonly garbageBytes: number;
  /**
   * Rises by the bytes that the backend frees, and falls by those that it copies. Together with the
   * bytes of new rows, its change keeps a result of {@link sizeBytes} current without I/O.
   */
  readonly reclaimedBytes?: number;
  /** From now on, reclaims the space of removed rows more eagerly as the size nears the quota. */
  setQuota?(quota: BackendQuota): void;
  /** Whether the rows take so much of the quota that compacted history must be removed at once. */
  readonly isNearQuota?: boolean;
  close(): Promise<void>;
}
