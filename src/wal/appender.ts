import type { FileHandle } from '../base/ports/file-system.ts';
import { HardState } from '../pb/index.ts';
import { visitBatch, type WalBatch } from './batch.ts';
import { writeZerosAhead } from './first-segment.ts';
import { RecordType } from './record.ts';
import { RecordFramer } from './record-framer.ts';
import type { WalTail } from './wal-tail.ts';

/**
 * Framed records are written out once they reach this size, so that a large append does not
 * allocate a large buffer.
 */
const WRITE_BYTES_MAX = 1024 * 1024;

const PAGE_BYTES = 4096;

/** Weight of the latest append in the exponential moving average `WalTail.meanAppendBytes`. */
const APPEND_AVERAGE_WEIGHT = 1 / 16;

/** Appends records at the tail of the WAL, and syncs them. Methods throw FileError. */
export class Appender {
  readonly #tail: WalTail;
  readonly #segmentBytes: number;
  readonly #framer = new RecordFramer(0);

  constructor(tail: WalTail, segmentBytes: number) {
    this.#tail = tail;
    this.#segmentBytes = segmentBytes;
  }

  /**
   * Appends batches in order to `file`, the last segment, with one write (several if they are
   * large) and at most one sync. Entries, a new term and a new vote are durable on return; a change
   * of only the commit index may wait for the next sync.
   */
  append(file: FileHandle, batches: readonly WalBatch[]): void {
    const tail = this.#tail;
    const start = tail.offset;
    this.#framer.resume(tail.crc);
    let mustSync = false;
    for (const batch of batches) mustSync = this.#add(file, batch) || mustSync;
    this.#write(file);
    if (tail.sequence === 0) writeZerosAhead(file, start, tail.offset);
    tail.meanAppendBytes += (tail.offset - start - tail.meanAppendBytes) * APPEND_AVERAGE_WEIGHT;
    if (mustSync) this.sync(file);
  }

  /** Appends a single record that is not part of a batch, and syncs. */
  appendRecord(file: FileHandle, type: number, data: Uint8Array): void {
    this.#framer.resume(this.#tail.crc);
    this.#framer.add(type, data);
    this.#write(file);
    this.sync(file);
  }

  sync(file: FileHandle): void {
    const tail = this.#tail;
    file.dataSync();
    tail.isSynced = true;
    tail.syncedCommit = tail.hardState.commit;
    if (tail.snapshotIndex <= tail.syncedCommit) tail.startIndex = tail.snapshotIndex;
  }

  /** Frames the records of a batch. Returns true if the batch requires a sync. */
  #add(file: FileHandle, batch: WalBatch): boolean {
    const tail = this.#tail;
    let mustSync = batch.lastIndex > 0 || batch.mustSync === true;
    visitBatch(batch, (type, data) => {
      this.#framer.add(type, data);
      if (this.#framer.length >= WRITE_BYTES_MAX) this.#write(file);
      if (type !== RecordType.state) return;
      const before = tail.hardState;
      const state = HardState.decode(data);
      tail.hardState = state;
      const reachesSnapshot =
        tail.startIndex < tail.snapshotIndex && state.commit >= tail.snapshotIndex;
      if (state.term !== before.term || state.vote !== before.vote || reachesSnapshot) {
        mustSync = true;
      }
    });
    if (batch.lastIndex > 0) tail.lastIndex = batch.lastIndex;
    return mustSync;
  }

  #write(file: FileHandle): void {
    const tail = this.#tail;
    tail.crc = this.#framer.crc;
    if (this.#framer.length === 0) return;
    file.write(this.#framer.frames(this.#restOfNewPage()), tail.offset);
    tail.offset += this.#framer.length;
    this.#framer.clear();
    tail.isSynced = false;
  }

  /**
   * The bytes from the end of the framed records to the end of their last page, if they are the
   * first in that page. The zeros of a segment soon leave the page cache, and before a write to
   * part of a page, the kernel would read them back from the disk.
   */
  #restOfNewPage(): number {
    const start = this.#tail.offset;
    const end = start + this.#framer.length;
    const pageEnd = Math.ceil(end / PAGE_BYTES) * PAGE_BYTES;
    const isNewPage = start <= pageEnd - PAGE_BYTES;
    return isNewPage && pageEnd <= this.#segmentBytes ? pageEnd - end : 0;
  }
}
