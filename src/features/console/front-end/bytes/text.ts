/** Converts keys and values to and from the text that users see and type. */
import { fromLatin1 } from '../../../../base/bytes.ts';
import { losslessBytes, losslessText, utf8Bytes, utf8Text } from '../../../../base/utf8.ts';

/**
 * A byte string with one character per byte, so it can be compared, sliced and used as a Map key.
 */
export type Bytes = string;

/** Browsers have no decoder for Latin-1, but its bytes are the first 256 code units of UTF-16. */
export function latin1(bytes: Uint8Array): Bytes {
  return UTF_16.decode(new Uint16Array(bytes));
}

const UTF_16 = new TextDecoder('utf-16le');
const ASCII = /^[ -~\n\t]*$/;
/** Invisible characters that belong to ordinary text: parts of an emoji, joiners, and variants of an ideograph. */
const SHAPING = String.raw`(?=\p{Emoji}[\p{DI}\p{EMod}])\p{RGI_Emoji}|(?<=[\p{sc=Arabic}\p{M}])[\u200c\u200d](?=\p{L})|(?<=\p{sc=Han})\p{VS}`;

/** In a key, a space that looks like U+0020 is escaped, so that different keys look different. */
const ALLOWED = { key: ' \u3000', text: String.raw`\p{Zs}\n\t` };
/** Built on first use: they would take a quarter of the page's first load, and ASCII needs none. */
const unseenPatterns = new Map<string, RegExp>();

/** Captures the other invisible characters, and the separators, except for those that are `allowed`. */
function unseenPattern(allowed: string): RegExp {
  const pattern =
    unseenPatterns.get(allowed) ??
    new RegExp(String.raw`${SHAPING}|([[\p{C}\p{Z}\p{DI}]--[${allowed}]])`, 'gv');
  unseenPatterns.set(allowed, pattern);
  return pattern;
}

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

function escapeUnseen(text: string, allowed: string): string {
  return text.replace(unseenPattern(allowed), (whole, unseen?: string) =>
    unseen === undefined ? whole : escaped(latin1(losslessBytes(unseen))),
  );
}

/** Escapes invisible characters, except spaces, tabs and newlines. */
export function visible(text: string): string {
  return ASCII.test(text) ? text : escapeUnseen(text, ALLOWED.text);
}

/** Escapes a key for display on one line; {@link typed} is the inverse. */
export function shown(key: Bytes): string {
  if (/^[ -[\]-~]*$/.test(key)) return key;
  return escapeUnseen(losslessText(fromLatin1(key)).replaceAll('\\', '\\\\'), ALLOWED.key);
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

/** A member ID in hex, as etcdctl prints it. */
export function idText(id: bigint): string {
  return BigInt.asUintN(64, id).toString(16);
}

/** A lease ID in hex, with leading zeros, as etcdctl prints it. */
export function leaseText(id: bigint): string {
  return idText(id).padStart(16, '0');
}

/** The lease IDs that `text` may mean: etcdctl prints them in hex, and in JSON as decimals. */
export function leasesOf(text: string): bigint[] {
  const hex = /^\s*(?:0x)?([\da-f]{1,16})\s*$/i.exec(text)?.[1];
  const decimal = /^\s*(-?\d{1,19})\s*$/.exec(text)?.[1];
  return [hex?.replace(/^/, '0x'), decimal]
    .filter((digits) => digits !== undefined)
    .map((digits) => BigInt.asIntN(64, BigInt(digits)));
}
