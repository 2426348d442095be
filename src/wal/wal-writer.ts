import { assert } from '../base/assert.ts';
import type { LogIndex } from '../base/ids.ts';
import { FileError, type FileHandle, type FileSystem } from '../base/ports/file-system.ts';
import type { Logger } from '../base/ports/logger.ts';
import { WalSnapshot } from '../pb/index.ts';
import { Appender } from './appender.ts';
import type { WalBatch } from './batch.ts';
import { NextSegment } from './next-segment.ts';
import { RecordType } from './record.ts';
import { RecordFramer } from './record-framer.ts';
import { addSegmentHeader, SEGMENT_BYTES } from './segment-header.ts';
import { listSegments, type SegmentName, segmentAt, segmentPath } from './segment-name.ts';
import { tryPurge } from './try-purge.ts';
import { asWalError, WalError } from './wal-error.ts';
import type { WalPosition } from './wal-position.ts';
import { TAIL_BYTES, WalTail } from './wal-tail.ts';

/**
 * Appends larger than this part of a segment go to segments that are a hole instead of zeros
 * written ahead. To give blocks to a hole, the file system has to sync its journal, and with it
 * what others have just written. Zeros spare an append that, but cost the disk as much as the
 * entries themselves, which pays for small appends only.
 */
const PREPARED_APPEND_PART = 1 / 32;

export interface WalWriterOptions {
  /** Throws FileError if so many bytes of the next segment should not be preallocated. */
  readonly checkSpace?: ((directory: string, bytes: number) => void) | undefined;
  readonly files: FileSystem;
  readonly logger: Logger;
  /** Segment size; tests use a small one. */
  readonly segmentBytes?: number;
  /** Memory of a tail that has begun at the position, if somebody else may append behind it, too. */
  readonly tail?: SharedArrayBuffer | undefined;
}

/**
 * Appends to the log. Synchronous: when a call returns, what it promises is on disk.
 *
 * Methods throw WalError. After any throw the writer is dead and refuses with WAL_FAILED: what
 * reached the disk is not known, and a repeated sync may report success for bytes that are lost.
 */
export class WalWriter {
  readonly #files: FileSystem;
  readonly #logger: Logger;
  readonly #directory: string;
  readonly #segmentBytes: number;
  readonly #metadata: Uint8Array;
  readonly #next: NextSegment;
  readonly #checkSpace: WalWriterOptions['checkSpace'];
  readonly #tail: WalTail;
  readonly #appender: Appender;
  #file: FileHandle;
  /** False while there is no space for the next segment; then it is made when it is needed. */
  #preparesAhead = true;
  #state: 'open' | 'failed' | 'closed' = 'open';

  /** `position` comes from `createWal` or `openWal`; the writer owns the log from here on. */
  constructor(options: WalWriterOptions, position: WalPosition) {
    this.#files = options.files;
    this.#logger = options.logger;
    this.#checkSpace = options.checkSpace;
    this.#segmentBytes = options.segmentBytes ?? SEGMENT_BYTES;
    this.#directory = position.directory;
    this.#metadata = position.metadata;
    this.#tail = new WalTail(options.tail ?? new ArrayBuffer(TAIL_BYTES));
    if (options.tail === undefined) this.#tail.begin(position);
    this.#appender = new Appender(this.#tail);
    const { files } = options;
    const segmentBytes = this.#segmentBytes;
    try {
      this.#next = new NextSegment({ files, directory: this.#directory, segmentBytes });
      this.#file = files.open(this.#path(this.#tail), 'write');
    } catch (error) {
      throw asWalError(error);
    }
  }

  /**
   * Appends batches in order, with one write (or several, if they are large) and at most one sync
   * for all of them. Entries, a new term and a new vote are on disk at return; a commit index alone
   * may wait for the next sync.
   */
  append(batches: readonly WalBatch[]): void {
    this.#run(() => {
      this.#appender.append(this.#file, batches);
      if (this.#tail.offset >= this.#segmentBytes) this.#cut();
    });
  }

  /**
   * Records that a snapshot is on disk, and syncs. Its .snap file must be durable by now. When it
   * is ahead of the commit index, the append that raises the commit index to it will sync.
   */
  saveSnapshot(snapshot: WalSnapshot): void {
    assert(snapshot.confState !== undefined || snapshot.index === 0, 'a snapshot has a ConfState');
    this.#run(() => {
      const tail = this.#tail;
      tail.lastIndex = Math.max(tail.lastIndex, snapshot.index);
      tail.snapshotIndex = Math.max(tail.snapshotIndex, snapshot.index);
      this.#appender.appendRecord(this.#file, RecordType.snapshot, WalSnapshot.encode(snapshot));
    });
  }

  /** Does one step of making the next segment ahead of need; false when no work is left. */
  prepareNext(): boolean {
    if (this.#state !== 'open' || !this.#preparesAhead || this.#next.isReady) return false;
    if (this.#takesHoles) return false;
    try {
      this.#checkSpace?.(this.#directory, this.#next.missingBytes);
      this.#next.prepare();
    } catch (error) {
      if (!(error instanceof FileError)) throw error;
      this.#preparesAhead = false;
      this.#logger.warn('failed to preallocate the next WAL segment', { error: error.message });
      this.#run(() => {
        this.#next.discard();
      });
    }
    return true;
  }

  /**
   * Removes the oldest segments until `maxWals` are left, or until the next one is needed by
   * a start from the newest usable snapshot; 0 removes none.
   */
  purge(maxWals: number): void {
    this.#run(() => {
      if (maxWals === 0) return;
      const segments = tryPurge(this.#logger, () => listSegments(this.#files, this.#directory));
      if (segments === undefined) return;
      const needed = segmentAt(segments, this.startIndex);
      const surplus = Math.max(0, segments.length - maxWals);
      const removed = segments.slice(0, Math.min(needed, surplus));
      for (const segment of removed) {
        const path = this.#path(segment);
        const isRemoved = tryPurge(this.#logger, () => {
          this.#files.remove(path);
          return true;
        });
        if (isRemoved === undefined) return;
        // One by one: a removal that outlives an earlier one would leave a hole in the sequence.
        this.#files.syncDirectory(this.#directory);
        this.#logger.info('purged', { path });
      }
    });
  }

  /** Index of the newest snapshot that a start can use for sure. */
  get startIndex(): LogIndex {
    return this.#tail.startIndex;
  }

  /** Syncs what is not yet on disk and lets go of the log. Closing again does nothing. */
  close(): void {
    if (this.#state === 'closed') return;
    this.#run(() => {
      if (!this.#tail.isSynced) this.#appender.sync(this.#file);
      this.#next.discard();
      this.#file.close();
    });
    this.#state = 'closed';
  }

  checkInvariants(): void {
    const { startIndex, syncedCommit, hardState, snapshotIndex, lastIndex, offset } = this.#tail;
    assert(startIndex <= syncedCommit, 'start <= synced commit');
    assert(syncedCommit <= hardState.commit, 'synced commit <= commit');
    assert(startIndex <= snapshotIndex, 'start <= newest snapshot');
    assert(snapshotIndex <= lastIndex, 'newest snapshot <= last index');
    assert(offset % 8 === 0, 'records are aligned');
  }

  /**
   * Closes the segment and begins the next. The order keeps the log whole at every step: the old
   * segment ends for good before the new one has its name, and the new one has its header.
   */
  #cut(): void {
    const tail = this.#tail;
    this.#file.truncate(tail.offset);
    this.#appender.sync(this.#file);
    const file = this.#next.take(this.#takesHoles || !this.#hasSpaceForNext());
    const header = new RecordFramer(tail.crc);
    addSegmentHeader(header, { metadata: this.#metadata, hardState: tail.hardState });
    file.write(header.frames(), 0);
    file.dataSync();
    const segment = { sequence: tail.sequence + 1, firstIndex: tail.lastIndex + 1 };
    const path = this.#path(segment);
    this.#files.rename(file.path, path);
    this.#files.syncDirectory(this.#directory);

    this.#file.close();
    this.#file = file;
    tail.sequence = segment.sequence;
    tail.firstIndex = segment.firstIndex;
    tail.offset = header.length;
    tail.crc = header.crc;
    this.#preparesAhead = true;
    this.#logger.info('created a new WAL segment', { path });
  }

  /** If not, the segment is a sparse file, and records can still use the space that is left. */
  #hasSpaceForNext(): boolean {
    try {
      this.#checkSpace?.(this.#directory, this.#next.missingBytes);
      return true;
    } catch (error) {
      if (!(error instanceof FileError)) throw error;
      return false;
    }
  }

  get #takesHoles(): boolean {
    return this.#tail.appendBytes > this.#segmentBytes * PREPARED_APPEND_PART;
  }

  #path(segment: SegmentName): string {
    return segmentPath(this.#directory, segment);
  }

  #run(operation: () => void): void {
    if (this.#state === 'closed') throw new WalError('WAL_CLOSED', 'wal: closed');
    if (this.#state === 'failed')
      throw new WalError('WAL_FAILED', 'wal: an earlier write has failed');
    this.#state = 'failed';
    try {
      operation();
    } catch (error) {
      throw asWalError(error);
    }
    this.#state = 'open';
  }
}
