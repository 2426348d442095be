import type { FileHandle, FileSystem } from '../base/ports/file-system.ts';

/** Bytes preallocated and synced per step; small, so that a step delays an append only briefly. */
const STEP_BYTES = 256 * 1024;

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
  #file: FileHandle | undefined;

  constructor(options: { files: FileSystem; directory: string; segmentBytes: number }) {
    this.#files = options.files;
    this.#directory = options.directory;
    this.#segmentBytes = options.segmentBytes;
    for (const name of ['0.tmp', '1.tmp']) this.#removeIfExists(`${this.#directory}/${name}`);
  }

  get isReady(): boolean {
    return this.#file?.sizeBytes() === this.#segmentBytes;
  }

  /** Bytes that are left to preallocate. */
  get missingBytes(): number {
    return this.#segmentBytes - (this.#file?.sizeBytes() ?? 0);
  }

  /** Preallocates one more step, unless the file is ready. */
  prepare(): void {
    if (this.isReady) return;
    const file = this.#ensureOpen();
    const start = file.sizeBytes();
    file.writeZeros(start, Math.min(start + STEP_BYTES, this.#segmentBytes));
    file.dataSync();
  }

  /**
   * Returns the file, which the caller must rename and close. The part that is not zero-filled yet
   * becomes a hole: appends are waiting, and filling it could take seconds.
   */
  take(): FileHandle {
    const file = this.#ensureOpen();
    if (!this.isReady) file.truncate(this.#segmentBytes);
    this.#file = undefined;
    this.#count++;
    return file;
  }

  /** Closes and removes the preallocated file. */
  discard(): void {
    if (this.#file === undefined) return;
    this.#file.close();
    this.#removeIfExists(this.#file.path);
    this.#file = undefined;
  }

  #ensureOpen(): FileHandle {
    this.#file ??= this.#files.open(`${this.#directory}/${this.#count % 2}.tmp`, 'create');
    return this.#file;
  }

  #removeIfExists(path: string): void {
    if (this.#files.stat(path) !== undefined) this.#files.remove(path);
  }
}
