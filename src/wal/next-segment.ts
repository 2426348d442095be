import type { FileHandle, FileSystem } from '../base/ports/file-system.ts';

/** Bytes that one step preallocates and syncs: so few that no step delays an append for long. */
const STEP_BYTES = 256 * 1024;

/**
 * The file that the next segment will be, made ahead of need under a temporary name: `0.tmp` and
 * `1.tmp` by turns, as a renamed file may still be found under its old name after a crash.
 * Methods throw FileError.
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
    for (const name of ['0.tmp', '1.tmp']) this.#removeIfThere(`${this.#directory}/${name}`);
  }

  get isReady(): boolean {
    return this.#file?.sizeBytes() === this.#segmentBytes;
  }

  /** Bytes that are left to preallocate. */
  get missingBytes(): number {
    return this.#segmentBytes - (this.#file?.sizeBytes() ?? 0);
  }

  /** Does one step of the work, if any is left. */
  prepare(): void {
    if (this.isReady) return;
    const file = this.#opened();
    file.preallocate(Math.min(file.sizeBytes() + STEP_BYTES, this.#segmentBytes));
    file.dataSync();
  }

  /**
   * Hands over the file, which the caller renames and closes. The part that is not prepared yet is
   * prepared now, or is a hole if the caller `takesHoles`.
   */
  take(takesHoles: boolean): FileHandle {
    const file = this.#opened();
    if (takesHoles && !this.isReady) file.truncate(this.#segmentBytes);
    while (!this.isReady) this.prepare();
    this.#file = undefined;
    this.#count++;
    return file;
  }

  /** Gives up what was prepared. */
  discard(): void {
    if (this.#file === undefined) return;
    this.#file.close();
    this.#removeIfThere(this.#file.path);
    this.#file = undefined;
  }

  #opened(): FileHandle {
    this.#file ??= this.#files.open(`${this.#directory}/${this.#count % 2}.tmp`, 'create');
    return this.#file;
  }

  #removeIfThere(path: string): void {
    if (this.#files.stat(path) !== undefined) this.#files.remove(path);
  }
}
