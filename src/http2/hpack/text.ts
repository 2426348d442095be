import { latin1 } from '../../base/bytes.ts';

/** Above this length, `latin1` is faster than `String.fromCharCode`. */
const SHORT_BYTES = 128;

/** Decodes `bytes[start, end)` as Latin-1. Optimized for short strings such as header fields. */
export function textOf(bytes: Uint8Array, start: number, end: number): string {
  if (end - start > SHORT_BYTES) return latin1(bytes.subarray(start, end));
  const units: number[] = [];
  for (let at = start; at < end; at++) units.push(bytes[at] as number);
  return String.fromCharCode(...units);
}
