/** Splits a streamed request body into JSON values. */
import { concatBytes, EMPTY_BYTES } from '../../../base/bytes.ts';
import { JsonError } from './json-error.ts';
import { isSpace, ValueScanner } from './value-scanner.ts';

/**
 * Values need no separator. Buffers only the current incomplete value, up to its size limit, and
 * input that `next` has not consumed.
 */
export class ValueSplitter {
  readonly #valueBytesMax: number;
  #scanner = new ValueScanner();
  /** `[0, #partialBytes)` holds the start of an incomplete value. */
  #buffer: Uint8Array = EMPTY_BYTES;
  #partialBytes = 0;
  /** Input that has not been scanned yet. */
  #rest: Uint8Array = EMPTY_BYTES;

  /** `valueBytesMax`: a longer value throws JSON_TOO_LARGE. */
  constructor(options: { readonly valueBytesMax: number }) {
    this.#valueBytesMax = options.valueBytesMax;
  }

  /** Adds a chunk without copying. It must not change until its values have been consumed. */
  push(bytes: Uint8Array): void {
    this.#rest = this.#rest.length === 0 ? bytes : concatBytes([this.#rest, bytes]);
  }

  /**
   * The next whole value, without the space around it; undefined when more bytes are needed. Throws
   * {@link JsonError}, after which the splitter cannot be used any more.
   */
  next(): Uint8Array | undefined {
    const bytes = this.#rest;
    const start = this.#partialBytes > 0 ? 0 : firstCharacter(bytes);
    this.#rest = EMPTY_BYTES;
    if (start === bytes.length) return undefined;
    const end = this.#scanner.scan(bytes, start);
    const chunk = bytes.subarray(start, end < 0 ? bytes.length : end);
    if (this.#partialBytes + chunk.length > this.#valueBytesMax) {
      const message = `received JSON value larger than max (${this.#valueBytesMax} bytes)`;
      throw new JsonError('JSON_TOO_LARGE', message);
    }
    if (end < 0) {
      this.#append(chunk);
      return undefined;
    }
    this.#rest = bytes.subarray(end);
    if (this.#partialBytes > 0) {
      this.#append(chunk);
      return this.#takeBuffered();
    }
    this.#scanner = new ValueScanner();
    return chunk;
  }

  /**
   * Signals the end of the body. Returns a trailing number, which `next` could not return because
   * `12` might have continued as `123`. Throws JSON_SYNTAX if a value is incomplete.
   */
  end(): Uint8Array | undefined {
    if (this.#partialBytes === 0) return undefined;
    if (!this.#scanner.isComplete) throw new JsonError('JSON_SYNTAX', 'unexpected EOF');
    return this.#takeBuffered();
  }

  /** Appends to the incomplete value. Copies, since a view would retain its whole buffer. */
  #append(chunk: Uint8Array): void {
    const bytes = this.#partialBytes + chunk.length;
    if (bytes > this.#buffer.length) {
      const buffer = new Uint8Array(Math.max(bytes, 2 * this.#buffer.length));
      buffer.set(this.#buffer.subarray(0, this.#partialBytes));
      this.#buffer = buffer;
    }
    this.#buffer.set(chunk, this.#partialBytes);
    this.#partialBytes = bytes;
  }

  #takeBuffered(): Uint8Array {
    const value = this.#buffer.subarray(0, this.#partialBytes);
    this.#buffer = EMPTY_BYTES;
    this.#partialBytes = 0;
    this.#scanner = new ValueScanner();
    return value;
  }
}

function firstCharacter(bytes: Uint8Array): number {
  let at = 0;
  while (at < bytes.length && isSpace(bytes[at] as number)) at++;
  return at;
}
