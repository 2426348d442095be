import type { FileHandle } from '../base/ports/file-system.ts';
import { HardState } from '../pb/index.ts';
import { visitBatch, type WalBatch } from './batch.ts';
import { RecordType } from './record.ts';
import { RecordFramer } from './record-framer.ts';
import type { WalTail } from './wal-tail.ts';

/**
 * Most bytes that are framed before they are written: more would need a larger buffer, new for each
 * append.
 */
const WRITE_BYTES_MAX = 1024 * 1024;

/** Weight of the newest append in the mean size of the last ones. */
const APPEND_SHARE = 1 / 16;

/** Writes records behind the tail of a log, and syncs them. Methods throw FileError. */
export class Appender {
  readonly #tail: WalTail;
  readonly #framer = new RecordFramer(0);

  constructor(tail: WalTail) {
    this.#tail = tail;
  }

  /**
   * Appends batches in order to `file`, the segment of the tail, with one write (or several, if they
   * are large) and at most one sync for all of them. Entries, a new term and a new vote are on disk at
   * return; a commit index alone may wait for the next sync.
   */
  append(file: FileHandle, batches: readonly WalBatch[]): void {
    const tail = this.#tail;
    const start = tail.offset;
    this.#framer.resume(tail.crc);
    let mustSync = false;
    for (const batch of batches) mustSync = this.#add(file, batch) || mustSync;
    this.#write(file);
    tail.appendBytes += (tail.offset - start - tail.appendBytes) * APPEND_SHARE;
    if (mustSync) this.sync(file);
  }

  /** Appends one record of another kind, and syncs. */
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

  /** Frames a batch; true when it must be synced. */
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
    file.write(this.#framer.frames(), tail.offset);
    tail.offset += this.#framer.length;
    this.#framer.clear();
    tail.isSynced = false;
  }
}
