/**
 * The backend's size on disk. Reading it needs no I/O: it is the last periodic measurement, plus
 * the bytes written and minus the bytes reclaimed since. See docs/decisions/0005-database-size.md.
 */
import { assert } from '../../../base/assert.ts';
import { humanBytes } from '../../../base/human-bytes.ts';
import type { Backend } from '../../../base/ports/backend.ts';
import type { LogFields } from '../../../base/ports/logger.ts';
import type { WriteBuffer } from '../../../mvcc/index.ts';

export interface StateSizePorts {
  readonly backend: Pick<Backend, 'sizeBytes' | 'garbageBytes' | 'reclaimedBytes'>;
  readonly buffer: Pick<WriteBuffer, 'bytes' | 'bytesWritten' | 'bytesFlushed'>;
}

export class StateSize {
  readonly #ports: StateSizePorts;
  #measuredBytes = 0;
  /** `buffer.bytesFlushed` when the last measurement began. */
  #flushedBefore = 0;
  /** Bytes passed to the backend minus bytes reclaimed, by the end of the last measurement. */
  #coveredBytes = 0;
  /** Whether the last measurement found a change. If so, old files may still be being deleted. */
  #isChanging = true;

  constructor(ports: StateSizePorts) {
    this.#ports = ports;
  }

  /** etcd's `dbSize`. */
  get totalBytes(): number {
    const { backend, buffer } = this.#ports;
    const grownBytes = buffer.bytesWritten - (backend.reclaimedBytes ?? 0) - this.#coveredBytes;
    return Math.max(0, this.#measuredBytes + grownBytes);
  }

  /** Size without removed rows (`dbSizeInUse`). */
  get inUseBytes(): number {
    return Math.max(0, this.totalBytes - this.#ports.backend.garbageBytes);
  }

  /** Measures again, if the size may have changed since the last time. */
  async refresh(): Promise<void> {
    if (this.#isChanging || this.#ports.buffer.bytesFlushed !== this.#flushedBefore) {
      await this.measure();
    }
  }

  async measure(): Promise<void> {
    const { backend, buffer } = this.#ports;
    const previous = this.#measuredBytes;
    const flushed = buffer.bytesFlushed;
    this.#measuredBytes = await backend.sizeBytes();
    // A batch whose commit overlaps the measurement may be in the measured files or not. Counting
    // it twice could raise a false NOSPACE alarm, so assume that it is; `refresh` measures again.
    this.#coveredBytes = buffer.bytesWritten - buffer.bytes - (backend.reclaimedBytes ?? 0);
    this.#flushedBefore = flushed;
    this.#isChanging = this.#measuredBytes !== previous;
  }

  checkInvariants(): void {
    assert(this.inUseBytes <= this.totalBytes, 'the size in use must not exceed the total size');
    assert(
      this.#flushedBefore <= this.#ports.buffer.bytesFlushed,
      'bytesFlushed must not decrease',
    );
  }
}

/** The sizes as log fields, with etcd's names. */
export function sizeFields({ totalBytes, inUseBytes }: StateSize): LogFields {
  return {
    'current-db-size-bytes': totalBytes,
    'current-db-size': humanBytes(totalBytes),
    'current-db-size-in-use-bytes': inUseBytes,
    'current-db-size-in-use': humanBytes(inUseBytes),
  };
}
