/**
 * Read-ahead saves system calls and buffers when pages are read sequentially, like the leaves of a
 * freshly written file. It adds no cost to random reads.
 */
import { EMPTY_BYTES } from '../base/bytes.ts';
import { type PageSource, readExactly } from './page-source.ts';

export const READ_AHEAD_BYTES_MAX: number = 128 * 1024;

export class ReadAhead {
  readonly #source: PageSource;
  readonly #pageBytes: number;
  readonly #endBytes: number;
  #window: Uint8Array = EMPTY_BYTES;
  #start = 0;
  /** The file offset after the last unbuffered read. A read that starts there is sequential. */
  #lastEnd = -1;

  /** Nothing is read ahead beyond `endBytes`. */
  constructor(source: PageSource, pageBytes: number, endBytes: number) {
    this.#source = source;
    this.#pageBytes = pageBytes;
    this.#endBytes = Math.min(endBytes, source.sizeBytes());
  }

  /** As `readExactly`, but the result may be a view of a larger buffer, which never changes. */
  read(position: number, length: number): Uint8Array {
    const offset = position - this.#start;
    const { length: windowBytes } = this.#window;
    if (offset >= 0 && offset + length <= windowBytes) {
      return this.#window.subarray(offset, offset + length);
    }
    // Allow a gap of one page: a branch page between two leaves has been read earlier.
    const continuesWindow = offset >= 0 && offset <= windowBytes + this.#pageBytes;
    if (!continuesWindow && position !== this.#lastEnd) {
      this.#lastEnd = position + length;
      return readExactly(this.#source, position, length);
    }
    const aheadBytes = Math.min(2 * (continuesWindow ? windowBytes : length), READ_AHEAD_BYTES_MAX);
    const bytes = Math.max(length, Math.min(aheadBytes, this.#endBytes - position));
    this.#window = readExactly(this.#source, position, bytes);
    this.#start = position;
    return this.#window.subarray(0, length);
  }
}
