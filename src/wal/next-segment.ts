import type { FileHandle, FileSystem } from '../base/ports/file-system.ts';

/** Bytes written and synced per step; small, so that a step delays an append only briefly. */
const FILL_STEP_BYTES = 256 * 1024;
/** Reserving writes nothing. */
const RESERVE_STEP_BYTES = 1024 * 1024;

/**
 * Preallocates the next segment under a temporary name, like etcd's `filePipeline`. The name
 * alternates between `0.tmp` and `1.tmp`, because after a crash a renamed file may still appear
 * under its old name. Methods throw FileError.
 */
export class NextSegment {
  readonly #files: FileSystem;
  readonly #directory: string;
  readonly #segmentBytes: number;
  #count = 0;
  #reservedBytes = 0;
  #filledBytes = 0;
  /** False once the file system has failed to reserve. Filling the segment then allocates it. */
  #canReserve = true;
  #file: FileHandle | undefined;

  constructor(options: { files: FileSystem; directory: string; segmentBytes: number }) {
    this.#files = options.files;
    this.#directory = options.directory;
    this.#segmentBytes = options.segmentBytes;
    for (const name of ['0.tmp', '1.tmp']) this.#removeIfExists(`${this.#directory}/${name}`);
  }

  /** Bytes that are left to allocate. */
  get missingBytes(): number {
    return this.#segmentBytes - Math.max(this.#reservedBytes, this.#filledBytes);
  }

  /** Whether {@link prepare} has work to do, if `zeroBytes` should be filled by now. */
  isDue(zeroBytes: number): boolean {
    return this.#isReserving || this.#filledBytes < Math.min(zeroBytes, this.#segmentBytes);
  }

  /** Reserves one more step. Once all is reserved, fills one more step with zeros. */
  prepare(): void {
    const file = this.#ensureOpen();
    if (this.#isReserving) {
      const start = this.#reservedBytes;
      this.#reservedBytes += Math.min(RESERVE_STEP_BYTES, this.missingBytes);
      this.#canReserve = file.tryAllocate(start, this.#reservedBytes);
      // If a quota is exhausted, the backend needs the part that has been reserved.
      if (!this.#canReserve) return this.discard();
    } else {
      const start = this.#filledBytes;
      this.#filledBytes = Math.min(start + FILL_STEP_BYTES, this.#segmentBytes);
      file.writeZeros(start, this.#filledBytes);
    }
    file.dataSync();
  }

  /**
   * Returns the file, which the caller must rename and close. The part that is not allocated yet
   * becomes a hole: appends are waiting, and allocating it could take seconds.
   */
  take(): FileHandle {
    const file = this.#ensureOpen();
    if (this.missingBytes > 0) file.truncate(this.#segmentBytes);
    this.#forget();
    this.#count++;
    this.#canReserve = true;
    return file;
  }

  /** Closes and removes the preallocated file. */
  discard(): void {
    if (this.#file === undefined) return;
    this.#file.close();
    this.#removeIfExists(this.#file.path);
    this.#forget();
  }

  get #isReserving(): boolean {
    return this.#canReserve && this.missingBytes > 0;
  }

  #forget(): void {
    this.#file = undefined;
    this.#reservedBytes = 0;
    this.#filledBytes = 0;
  }

  #ensureOpen(): FileHandle {
    this.#file ??= this.#files.open(`${this.#directory}/${this.#count % 2}.tmp`, 'create');
    return this.#file;
  }

  #removeIfExists(path: string): void {
    if (this.#files.stat(path) !== undefined) this.#files.remove(path);
  }
}
