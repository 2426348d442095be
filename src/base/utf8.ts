/** UTF-8, with Go's treatment of invalid bytes. */
import { utf8Decoder, utf8Encoder } from './built-ins.ts';
import { concatBytes, equalBytes } from './bytes.ts';

/** UTF-8 bytes of `text`; a lone surrogate becomes U+FFFD. */
export function utf8Bytes(text: string): Uint8Array {
  return utf8Encoder.encode(text);
}

/** Text of `bytes`, or undefined when they are not valid UTF-8 (overlong and surrogates too). */
export function utf8Text(bytes: Uint8Array): string | undefined {
  const text = utf8Decoder.decode(bytes);
  // A decoder that throws instead would cost a stack trace for each invalid input.
  return !text.includes('\ufffd') || equalBytes(utf8Bytes(text), bytes) ? text : undefined;
}

/** Yields each character of `bytes` as a string, and each invalid byte as a number. */
export function* utf8Characters(bytes: Uint8Array): Generator<string | number, void, undefined> {
  for (let at = 0; at < bytes.length;) {
    const lead = bytes[at] as number;
    // The number of leading ones is the length of a sequence.
    const length = Math.clz32(~(lead << 24));
    let character: string | undefined;
    if (length === 0) character = String.fromCharCode(lead);
    else if (length > 1 && length <= 4 && isContinued(bytes, at, length))
      character = utf8Text(bytes.subarray(at, at + length));
    yield character ?? lead;
    at += character === undefined ? 1 : Math.max(length, 1);
  }
}

function isContinued(bytes: Uint8Array, at: number, length: number): boolean {
  for (let i = 1; i < length; i++) if (((bytes[at + i] ?? 0) & 0xc0) !== 0x80) return false;
  return true;
}

/** A byte that is not valid UTF-8 is read as this plus the byte: a lone surrogate, as in PEP 383. */
const ESCAPE = 0xdc00;
const ESCAPED_BYTE = /([\udc80-\udcff])/u;

/** Like {@link utf8Text} for any bytes, which {@link losslessBytes} restores. */
export function losslessText(bytes: Uint8Array): string {
  const escape = (one: string | number) =>
    typeof one === 'string' ? one : String.fromCharCode(ESCAPE + one);
  return utf8Text(bytes) ?? Array.from(utf8Characters(bytes), escape).join('');
}

export function losslessBytes(text: string): Uint8Array {
  if (!ESCAPED_BYTE.test(text)) return utf8Bytes(text);
  const encode = (part: string, at: number): Uint8Array =>
    at % 2 === 0 ? utf8Bytes(part) : Uint8Array.of(part.charCodeAt(0) - ESCAPE);
  return concatBytes(text.split(ESCAPED_BYTE).map(encode));
}
