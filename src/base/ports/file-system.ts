/**
 * The files of a data directory. The synchronous calls are for startup, when nothing else runs,
 * and for the WAL thread, where a blocking call is the fastest one.
 *
 * Durability model, which the fake enforces and the contract suite checks:
 * - written bytes survive a crash only after `dataSync` (content and length) of that file;
 * - a created, renamed or removed name survives a crash only after `syncDirectory` of its parent;
 * - a failed sync leaves the un-synced bytes in an unknown state: the caller must stop.
 *
 * Operations throw {@link FileError}.
 */
import { CodedError } from '../coded-error.ts';

export type FileErrorCode =
  'FILE_NOT_FOUND' | 'FILE_EXISTS' | 'FILE_NO_SPACE' | 'FILE_NO_PERMISSION' | 'FILE_IO';

/** Thrown when a file operation fails. The message names the operation and the path. */
export class FileError extends CodedError<FileErrorCode> {
  override readonly name = 'FileError';
  readonly path: string;

  constructor(code: FileErrorCode, details: { path: string; message: string; cause?: unknown }) {
    super(code, details.message, { cause: details.cause });
    this.path = details.path;
  }
}

export interface FileHandle {
  readonly path: string;
  sizeBytes(): number;
  /** Reads up to `target.length` bytes at `position`; returns how many, 0 at the end. */
  read(target: Uint8Array, position: number): number;
  /** Writes all of `bytes` at `position`, or throws. */
  write(bytes: Uint8Array, position: number): void;
  truncate(sizeBytes: number): void;
  /** Extends the file with zeros to at least `sizeBytes`, and allocates its disk blocks. */
  preallocate(sizeBytes: number): void;
  /**
   * Allocates the blocks from `start` to `end` without writing them, and extends the file if needed.
   * Returns false if the file system cannot, or is full; a part may be allocated then.
   */
  tryAllocate(start: number, end: number): boolean;
  /**
   * Writes zeros from `start` to `end`. Slower than {@link preallocate}, but the sync of a later
   * write to this range need not update the file's metadata.
   */
  writeZeros(start: number, end: number): void;
  /** fdatasync: content and length are on disk when it returns. */
  dataSync(): void;
  /** Syncs what was written before the call. Writes may continue, but the file must stay open. */
  dataSyncAsync(): Promise<void>;
  close(): void;
}

export interface FileStat {
  readonly isDirectory: boolean;
  readonly sizeBytes: number;
  /** The wall-clock time of the last write, if it is known. A copy may not keep it. */
  readonly modifiedMs?: number;
}

/** `create` fails when the file exists; `write` opens an existing file for reading and writing. */
export type OpenMode = 'read' | 'write' | 'create';

/** A read of a short extent. One of its methods is called, once, in a later task, and must not throw. */
export interface BatchedRead {
  readonly extent: { readonly offset: number; readonly length: number; readonly crc: number };
  /** Passes the reads that are waiting. */
  readonly isUrgent?: boolean | undefined;
  /**
   * `bytes` are lent for the call, may be shared memory, and are fewer if the file ends. If they are
   * verified, they have the extent's length and CRC-32.
   */
  done(bytes: Uint8Array, isVerified: boolean): void;
  fail(error: unknown): void;
}

/** A {@link FileHandle} whose calls, except `readSync`, do not block the calling thread. */
export interface BackgroundFile {
  /** The size when the file was opened. */
  readonly initialBytes: number;
  /** Fills `target`, unless the file ends first. Returns the number of bytes read. */
  read(target: Uint8Array, position: number): Promise<number>;
  /** Much cheaper than {@link read} if many are requested in a row. They complete in any order, each after `onEnd`. */
  readBatched?(read: BatchedRead, onEnd: () => void): void;
  readSync(target: Uint8Array, position: number): number;
  /** Writes all `parts` in sequence. After a failure, any prefix of them may be in the file. */
  write(parts: readonly Uint8Array[], position: number): Promise<void>;
  truncate(sizeBytes: number): Promise<void>;
  /** Syncs the writes that completed before the call. */
  dataSync(): Promise<void>;
  /** No other call may be in progress. Windows cannot remove the file before this resolves. */
  close(): Promise<void>;
}

/**
 * Asynchronous file operations, which the main thread may use while serving: a hung disk does not
 * block it. Concurrent calls take effect in any order. They reject with {@link FileError}.
 */
export interface BackgroundFiles {
  open(path: string, mode: OpenMode): Promise<BackgroundFile>;
  stat(path: string): Promise<FileStat | undefined>;
  /** The names in a directory, in any order. */
  list(path: string): Promise<string[]>;
  /** Removes a file, which must exist; never a directory. */
  removeFile(path: string): Promise<void>;
  /** Creates a file that must not exist, and syncs its content, if there is any. */
  createFile(path: string, content?: Uint8Array): Promise<void>;
  /** Creates one directory, which must not exist. */
  createDirectory(path: string): Promise<void>;
  rename(from: string, to: string): Promise<void>;
  /** Removes a file, or a directory with its contents, if there is one. */
  remove(path: string): Promise<void>;
  syncDirectory(path: string): Promise<void>;
}

export interface FileSystem {
  readonly background: BackgroundFiles;
  /** Opens a file; a created one has mode 0600. */
  open(path: string, mode: OpenMode): FileHandle;
  /** Reads a whole file, which must be small enough to fit in memory. */
  readFile(path: string): Uint8Array;
  stat(path: string): FileStat | undefined;
  /** The names (not paths) in a directory, sorted bytewise. */
  list(path: string): string[];
  /** Creates the directory and its missing parents with mode 0700, like `mkdir -p`. */
  makeDirectory(path: string): void;
  rename(from: string, to: string): void;
  remove(path: string): void;
  removeTree(path: string): void;
  syncDirectory(path: string): void;
}
