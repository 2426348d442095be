/** Formats byte strings (latin1) and times as Go's JSON encoder does. */
import { fromLatin1 } from '../../../base/bytes.ts';
import { utf8Characters, utf8Text } from '../../../base/utf8.ts';
import { goJson } from '../../../member/cluster/member.ts';

const ASCII = /^[\0-\x7f]*$/;

/** Returns a JSON string in which each invalid UTF-8 byte becomes an escaped U+FFFD. */
export function jsonText(bytes: string): string {
  if (ASCII.test(bytes)) return goJson(bytes);
  const encoded = fromLatin1(bytes);
  const text = utf8Text(encoded);
  if (text !== undefined) return goJson(text);
  let json = '"';
  let valid = '';
  for (const character of utf8Characters(encoded)) {
    if (typeof character === 'string') {
      valid += character;
      continue;
    }
    json += `${goJson(valid).slice(1, -1)}\\ufffd`;
    valid = '';
  }
  return `${json}${goJson(valid).slice(1)}`;
}

/** About a millisecond of {@link jsonText}, for the slowest input. */
export const SLICE_BYTES: number = 16 * 1024;

/** {@link jsonText} in parts, for a value that would take too long in one turn. */
export function* jsonTextParts(bytes: string): Generator<string, void, undefined> {
  yield '"';
  for (let start = 0, end = 0; start < bytes.length; start = end) {
    end = start + SLICE_BYTES;
    // A character has at most three continuation bytes, and must stay in one slice.
    for (let more = 0; more < 3 && (bytes.charCodeAt(end) & 0xc0) === 0x80; more++) end++;
    yield jsonText(bytes.slice(start, end)).slice(1, -1);
  }
  yield '"';
}

const NS_PER_S = 1_000_000_000n;

/** Formats a time in UTC as Go's RFC3339Nano: up to nine decimals, no trailing zeros. */
export function timeText(ns: bigint): string {
  const seconds = new Date(Number(ns / NS_PER_S) * 1000).toISOString().slice(0, 19);
  const decimals = String(ns % NS_PER_S)
    .padStart(9, '0')
    .replace(/0+$/, '');
  return `${seconds}${decimals === '' ? '' : `.${decimals}`}Z`;
}
