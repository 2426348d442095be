/** Reads a JSON value token by token. Its grammar was checked before, by `value-scanner.ts`. */
import { JsonError } from './json-error.ts';
import { isSpace } from './value-scanner.ts';

const QUOTE = 0x22;
const BACKSLASH = 0x5c;

const utf8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

/** A string, number or literal. */
export interface Scalar {
  readonly isString: boolean;
  /** The unquoted, unescaped value of a string; the source text of other tokens. */
  readonly text: string;
}

export class JsonCursor {
  readonly #bytes: Buffer;
  /** Position of the next byte. */
  at = 0;

  constructor({ buffer, byteOffset, length }: Uint8Array) {
    this.#bytes = Buffer.from(buffer, byteOffset, length);
  }

  /** Skips white space, and returns the first character of the next token. */
  peek(): string {
    while (isSpace(this.#bytes[this.at] as number)) this.at++;
    return String.fromCharCode(this.#bytes[this.at] as number);
  }

  /** Consumes the next token and returns true if it is `character`, a bracket or separator. */
  take(character: string): boolean {
    if (this.peek() !== character) return false;
    this.at++;
    return true;
  }

  /**
   * Reads the next token. A bracket is returned as a scalar that no field type accepts. Throws
   * JSON_VALUE for a string that is not valid Unicode.
   */
  scalar(): Scalar {
    const isString = this.peek() === '"';
    const start = this.at;
    this.at = this.#tokenEnd();
    if (!isString) return { isString, text: this.#bytes.toString('latin1', start, this.at) };
    return { isString, text: this.#stringText(start) };
  }

  /** Moves the cursor to `at` and returns the source text of that token, for error messages. */
  tokenAt(at: number): string {
    this.at = at;
    return this.#bytes.toString('utf8', at, this.#tokenEnd());
  }

  /** Skips the next value, including nested values. */
  skip(): void {
    let depth = 0;
    do {
      const character = this.peek();
      if (character === '{' || character === '[') depth++;
      else if (character === '}' || character === ']') depth--;
      this.at = this.#tokenEnd();
    } while (depth > 0);
  }

  /** Formats an offset as `(line 1:12)` for error messages. Columns count characters. */
  location(at: number): string {
    let line = 1;
    let column = 1;
    for (const byte of this.#bytes.subarray(0, at)) {
      if (byte === 0x0a) {
        line++;
        column = 1;
      } else if ((byte & 0xc0) !== 0x80) {
        column++;
      }
    }
    return `(line ${line}:${column})`;
  }

  #tokenEnd(): number {
    const first = this.#bytes[this.at] as number;
    if (first === QUOTE) return this.#stringEnd(this.at);
    if (isPunctuation(first)) return this.at + 1;
    let end = this.at;
    while (end < this.#bytes.length && !isDelimiter(this.#bytes[end] as number)) end++;
    return end;
  }

  /** The offset after the closing quote, which is the first unescaped one. */
  #stringEnd(start: number): number {
    for (
      let at = this.#bytes.indexOf(QUOTE, start + 1);
      ;
      at = this.#bytes.indexOf(QUOTE, at + 1)
    ) {
      let first = at;
      while (this.#bytes[first - 1] === BACKSLASH) first--;
      if ((at - first) % 2 === 0) return at + 1;
    }
  }

  /** Decodes the string token between `start` and the cursor. */
  #stringText(start: number): string {
    let raw: string;
    try {
      raw = utf8.decode(this.#bytes.subarray(start, this.at));
    } catch {
      throw syntaxError(this.location(start), 'invalid UTF-8 in string');
    }
    if (!raw.includes('\\')) return raw.slice(1, -1);
    const text = JSON.parse(raw) as string;
    if (/\p{Surrogate}/u.test(text)) {
      throw syntaxError(this.location(start), 'invalid escape code in string');
    }
    return text;
  }
}

/** Creates a syntax error in the format of Go's `protojson`. */
export function syntaxError(location: string, what: string): JsonError {
  return new JsonError('JSON_VALUE', `proto: syntax error ${location}: ${what}`);
}

function isPunctuation(byte: number): boolean {
  return '{}[],:'.includes(String.fromCharCode(byte));
}

function isDelimiter(byte: number): boolean {
  return isSpace(byte) || isPunctuation(byte);
}
