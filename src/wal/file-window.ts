import type { FileHandle } from '../base/ports/file-system.ts';

const WINDOW_BYTES = 256 * 1024;

/** A buffered reader: reads a file sequentially in large chunks and returns views into them. */
export class FileWindow {
  readonly #file: FileHandle;
  /** Size of the file when it was opened. Nothing is read beyond it. */
  readonly sizeBytes: number;
  #buffer = new Uint8Array(0);
  /** The filled part of the buffer. */
  #bytes = this.#buffer;
  /** File offset of the first buffered byte. */
  #start = 0;

  constructor(file: FileHandle) {
    this.#file = file;
    this.sizeBytes = file.sizeBytes();
  }

  /**
   * The bytes [position, position + length), fewer at the end of the file. The view is valid
   * until the next call.
   */
  view(position: number, length: number): Uint8Array {
    const end = Math.min(position + length, this.sizeBytes);
    if (position < this.#start || end > this.#start + this.#bytes.length) this.#load(position, end);
    return this.#bytes.subarray(position - this.#start, end - this.#start);
  }

  #load(position: number, end: number): void {
    const wanted = Math.max(end, Math.min(position + WINDOW_BYTES, this.sizeBytes)) - position;
    if (this.#buffer.length < wanted) this.#buffer = new Uint8Array(wanted);
    const bytes = this.#buffer.subarray(0, wanted);
    this.#bytes = bytes.subarray(0, this.#file.read(bytes, position));
    this.#start = position;
  }
}
