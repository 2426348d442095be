/** Converts keys and values to and from the text that users see and type. */
import { fromLatin1, latin1 } from '../../../../base/bytes.ts';
import { utf8Bytes, utf8Characters, utf8Text } from '../../../../base/utf8.ts';

/**
 * A byte string with one character per byte, so it can be compared, sliced and used as a Map key.
 */
export type Bytes = string;

const ASCII = /^[ -~\n\t]*$/;
/** Invisible characters: controls, bidi overrides, zero-width ones, and separators except space. */
const UNSEEN = /(?! )[\p{C}\p{Z}\p{Default_Ignorable_Code_Point}]/gu;

export function bytesOf(text: string): Bytes {
  return ASCII.test(text) ? text : latin1(utf8Bytes(text));
}

/** Undefined if the bytes are not UTF-8. */
export function textOf(bytes: Bytes): string | undefined {
  return ASCII.test(bytes) ? bytes : utf8Text(fromLatin1(bytes));
}

export function hexOf(byte: string): string {
  return byte.charCodeAt(0).toString(16).padStart(2, '0');
}

function escaped(bytes: Bytes): string {
  return bytes.replace(/./gs, (byte) => `\\x${hexOf(byte)}`);
}

/** Escapes invisible characters, except tabs and newlines. */
export function visible(text: string): string {
  return text.replace(UNSEEN, (one) =>
    one === '\n' || one === '\t' ? one : escaped(bytesOf(one)),
  );
}

/** Escapes a key for display on one line; {@link typed} is the inverse. */
export function shown(key: Bytes): string {
  if (/^[ -[\]-~]*$/.test(key)) return key;
  const parts = Array.from(utf8Characters(fromLatin1(key)), (part) =>
    typeof part === 'number'
      ? escaped(String.fromCharCode(part))
      : part.replaceAll('\\', '\\\\').replace(UNSEEN, (one) => escaped(bytesOf(one))),
  );
  return parts.join('');
}

/** Parses a key that the user typed: `\x00` is a byte, and `\\` a backslash. */
export function typed(text: string): Bytes {
  return bytesOf(text).replace(/\\x([\da-f]{2})|\\\\/gi, (_, hex?: string) =>
    hex === undefined ? '\\' : String.fromCharCode(Number.parseInt(hex, 16)),
  );
}

/** One word for bash with exactly these bytes. Undefined if they contain NUL, which no argument can. */
export function shellWord(bytes: Bytes): string | undefined {
  if (bytes.includes('\0')) return undefined;
  if (/^[\w/.:@+-][\w/.:=@+,-]*$/.test(bytes)) return bytes;
  if (/^[ -&(-~]*$/.test(bytes)) return `'${bytes}'`;
  return `$'${shown(bytes).replace(/['!]/g, escaped)}'`;
}

/** Undefined unless every word can be passed exactly. */
export function shellLine(words: readonly Bytes[]): string | undefined {
  const quoted = words.map(shellWord);
  return quoted.includes(undefined) ? undefined : quoted.join(' ');
}

export function hexDump(bytes: Bytes): string {
  const lines = (bytes.match(/.{1,16}/gs) ?? []).map((line, at) => {
    const codes = line.replace(/./gs, (byte) => `${hexOf(byte)} `).padEnd(49);
    return `${(16 * at).toString(16).padStart(6, '0')}  ${codes}${line.replace(/[^ -~]/g, '.')}`;
  });
  return lines.join('\n');
}

/** A member or lease ID in hex, as etcdctl prints it. */
export function idText(id: bigint): string {
  return BigInt.asUintN(64, id).toString(16);
}

/** Parses a hex lease ID; undefined if it is invalid. */
export function leaseOf(text: string): bigint | undefined {
  const digits = /^(?:0x)?([\da-f]{1,16})$/i.exec(text.trim())?.[1];
  return digits === undefined ? undefined : BigInt.asIntN(64, BigInt(`0x${digits}`));
}
