/**
 * Incrementally finds the end of a JSON value. Rejects invalid syntax with the error texts of Go's
 * `encoding/json`, so later stages need no syntax checks.
 */
import { latin1 } from '../../../base/bytes.ts';
import { utf8Bytes } from '../../../base/utf8.ts';
import { quotedText } from '../../../grpc/index.ts';
import { JsonError } from './json-error.ts';

/** Maximum nesting depth of objects and arrays, as in Go. */
export const JSON_DEPTH_MAX = 10_000;

type State =
  | 'value'
  | 'first-element'
  | 'first-key'
  | 'key'
  | 'colon'
  | 'after-value'
  | 'string'
  | 'escape'
  | 'hex'
  | 'literal'
  | 'number'
  | 'done';

type NumberPart = keyof typeof NUMBER_PARTS;

/**
 * The state machine for numbers: maps each part and the class of the next byte to the next part. A
 * number cannot end in a part that has `errorIfLast`.
 */
const NUMBER_PARTS: Record<
  'minus' | 'zero' | 'integer' | 'point' | 'fraction' | 'e' | 'sign' | 'exponent',
  {
    readonly zero?: NumberPart;
    readonly digit?: NumberPart;
    readonly point?: NumberPart;
    readonly e?: NumberPart;
    readonly sign?: NumberPart;
    readonly errorIfLast?: string;
  }
> = {
  minus: { zero: 'zero', digit: 'integer', errorIfLast: 'in numeric literal' },
  zero: { point: 'point', e: 'e' },
  integer: { zero: 'integer', digit: 'integer', point: 'point', e: 'e' },
  point: {
    zero: 'fraction',
    digit: 'fraction',
    errorIfLast: 'after decimal point in numeric literal',
  },
  fraction: { zero: 'fraction', digit: 'fraction', e: 'e' },
  e: {
    zero: 'exponent',
    digit: 'exponent',
    sign: 'sign',
    errorIfLast: 'in exponent of numeric literal',
  },
  sign: { zero: 'exponent', digit: 'exponent', errorIfLast: 'in exponent of numeric literal' },
  exponent: { zero: 'exponent', digit: 'exponent' },
};

const LITERALS: Readonly<Record<string, string>> = { t: 'true', f: 'false', n: 'null' };

export class ValueScanner {
  #state: State = 'value';
  /** Stack of expected closing brackets, innermost last. */
  readonly #open: ('}' | ']')[] = [];
  /** Whether the current string is an object key. */
  #isKey = false;
  #hexLeft = 0;
  #literal = '';
  #literalAt = 0;
  #number: NumberPart = 'zero';

  /**
   * Continues scanning at `bytes[start]`. Returns the offset after the value, or -1 if more input
   * is needed. Throws JSON_SYNTAX.
   */
  scan(bytes: Uint8Array, start: number): number {
    let at = start;
    while (at < bytes.length) {
      if (this.#state === 'string') at = this.#skipCharacters(bytes, at);
      else if (this.#take(bytes[at] as number)) at++;
      if (this.#state === 'done') return at;
    }
    return -1;
  }

  /**
   * Whether the value is complete if no more bytes come. That can only be a number: `scan` has
   * found the end of any other value.
   */
  get isComplete(): boolean {
    return (
      this.#state === 'number' &&
      this.#open.length === 0 &&
      NUMBER_PARTS[this.#number].errorIfLast === undefined
    );
  }

  /** Skips characters of a string up to its end or an escape. Most bytes are read here. */
  #skipCharacters(bytes: Uint8Array, start: number): number {
    let at = start;
    for (; at < bytes.length; at++) {
      const byte = bytes[at] as number;
      if (byte === 0x22 || byte === 0x5c || byte < 0x20) break;
    }
    if (at === bytes.length) return at;
    const byte = bytes[at] as number;
    if (byte === 0x5c) this.#state = 'escape';
    else if (byte < 0x20) throwInvalidCharacter(byte, 'in string literal');
    else if (this.#isKey) this.#state = 'colon';
    else this.#endValue();
    return at + 1;
  }

  /** Reads one byte; false when it only ended a number, and must be read again. */
  #take(byte: number): boolean {
    switch (this.#state) {
      case 'escape':
        return this.#takeEscape(byte);
      case 'hex':
        return this.#takeHex(byte);
      case 'literal':
        return this.#takeLiteral(byte);
      case 'number':
        return this.#takeNumber(byte);
      default:
        if (!isSpace(byte)) this.#takePunctuation(byte, String.fromCharCode(byte));
        return true;
    }
  }

  #takePunctuation(byte: number, character: string): void {
    switch (this.#state) {
      case 'first-element':
        if (character === ']') this.#close();
        else this.#beginValue(byte, character);
        return;
      case 'first-key':
        if (character === '}') this.#close();
        else this.#beginKey(byte);
        return;
      case 'key':
        this.#beginKey(byte);
        return;
      case 'colon':
        if (character !== ':') throwInvalidCharacter(byte, 'after object key');
        this.#state = 'value';
        return;
      case 'after-value':
        this.#takeSeparator(byte, character);
        return;
      default:
        this.#beginValue(byte, character);
    }
  }

  #beginValue(byte: number, character: string): void {
    const literal = LITERALS[character];
    if (character === '{') this.#openWith('}', 'first-key');
    else if (character === '[') this.#openWith(']', 'first-element');
    else if (character === '"') this.#beginString(false);
    else if (literal !== undefined) {
      this.#state = 'literal';
      this.#literal = literal;
      this.#literalAt = 1;
    } else {
      const first = character === '-' ? 'minus' : NUMBER_PARTS.minus[classOf(byte) ?? 'point'];
      if (first === undefined) throwInvalidCharacter(byte, 'looking for beginning of value');
      this.#state = 'number';
      this.#number = first;
    }
  }

  #beginKey(byte: number): void {
    if (byte !== 0x22) throwInvalidCharacter(byte, 'looking for beginning of object key string');
    this.#beginString(true);
  }

  #beginString(isKey: boolean): void {
    this.#isKey = isKey;
    this.#state = 'string';
  }

  #openWith(end: '}' | ']', next: State): void {
    if (this.#open.length >= JSON_DEPTH_MAX) {
      throwInvalidCharacter(end === '}' ? 0x7b : 0x5b, 'exceeded max depth');
    }
    this.#open.push(end);
    this.#state = next;
  }

  #close(): void {
    this.#open.pop();
    this.#endValue();
  }

  #endValue(): void {
    this.#state = this.#open.length === 0 ? 'done' : 'after-value';
  }

  #takeSeparator(byte: number, character: string): void {
    const end = this.#open.at(-1);
    if (character === end) this.#close();
    else if (character === ',') this.#state = end === '}' ? 'key' : 'value';
    else
      throwInvalidCharacter(
        byte,
        end === '}' ? 'after object key:value pair' : 'after array element',
      );
  }

  #takeEscape(byte: number): true {
    const character = String.fromCharCode(byte);
    if (character === 'u') {
      this.#state = 'hex';
      this.#hexLeft = 4;
    } else if ('"\\/bfnrt'.includes(character)) {
      this.#state = 'string';
    } else {
      throwInvalidCharacter(byte, 'in string escape code');
    }
    return true;
  }

  #takeHex(byte: number): true {
    if (!/[0-9A-Fa-f]/.test(String.fromCharCode(byte))) {
      throwInvalidCharacter(byte, 'in \\u hexadecimal character escape');
    }
    if (--this.#hexLeft === 0) this.#state = 'string';
    return true;
  }

  #takeLiteral(byte: number): true {
    const expected = this.#literal[this.#literalAt++] as string;
    if (String.fromCharCode(byte) !== expected) {
      throwInvalidCharacter(byte, `in literal ${this.#literal} (expecting '${expected}')`);
    }
    if (this.#literalAt === this.#literal.length) this.#endValue();
    return true;
  }

  #takeNumber(byte: number): boolean {
    const part = NUMBER_PARTS[this.#number];
    const kind = classOf(byte);
    const next = kind === undefined ? undefined : part[kind];
    if (next !== undefined) {
      this.#number = next;
      return true;
    }
    if (part.errorIfLast !== undefined) throwInvalidCharacter(byte, part.errorIfLast);
    this.#endValue();
    return false;
  }
}

/** Classifies a byte of a number; undefined if it cannot occur in a number. */
function classOf(byte: number): 'zero' | 'digit' | 'point' | 'e' | 'sign' | undefined {
  if (byte === 0x30) return 'zero';
  if (byte > 0x30 && byte <= 0x39) return 'digit';
  if (byte === 0x2e) return 'point';
  if (byte === 0x65 || byte === 0x45) return 'e';
  return byte === 0x2b || byte === 0x2d ? 'sign' : undefined;
}

export function isSpace(byte: number): boolean {
  return byte === 0x20 || byte === 0x0a || byte === 0x0d || byte === 0x09;
}

function throwInvalidCharacter(byte: number, where: string): never {
  throw new JsonError('JSON_SYNTAX', `invalid character ${quotedByte(byte)} ${where}`);
}

/** Quotes a byte as Go quotes the rune with that value. */
function quotedByte(byte: number): string {
  if (byte === 0x27) return "'\\''";
  if (byte === 0x22) return "'\"'";
  return `'${quotedText(latin1(utf8Bytes(String.fromCharCode(byte)))).slice(1, -1)}'`;
}
