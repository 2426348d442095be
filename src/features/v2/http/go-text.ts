/** Formats byte strings (latin1) and times as Go's JSON encoder does. */
import { fromLatin1 } from '../../../base/bytes.ts';
import { utf8Characters } from '../../../base/utf8.ts';
import { goJson } from '../../../member/cluster/member.ts';

const ASCII = /^[\0-\x7f]*$/;

/** Returns a JSON string in which each invalid UTF-8 byte becomes an escaped U+FFFD. */
export function jsonText(bytes: string): string {
  if (ASCII.test(bytes)) return goJson(bytes);
  let json = '"';
  let valid = '';
  for (const character of utf8Characters(fromLatin1(bytes))) {
    if (typeof character === 'string') {
      valid += character;
      continue;
    }
    json += `${goJson(valid).slice(1, -1)}\\ufffd`;
    valid = '';
  }
  return `${json}${goJson(valid).slice(1)}`;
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
