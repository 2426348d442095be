/** Operations on byte strings. The deterministic core uses `Uint8Array`, never Node's `Buffer`. */
import { highHalf, lowHalf } from './halves.ts';

/** The empty byte string, shared. */
export const EMPTY_BYTES: Uint8Array = new Uint8Array(0);

/** From this length on, comparing words repays the two views that it needs. */
const WORDWISE_BYTES_MIN = 256;

/** The part of Node's `Buffer` that the core uses: a `TextDecoder`'s "latin1" is windows-1252. */
declare const Buffer: {
  from(buffer: ArrayBufferLike, start: number, length: number): { toString(as: 'latin1'): string };
};

/** The number of equal bytes from `a[aAt]` and `b[bAt]` on, up to `length`. */
// oxlint-disable-next-line max-params -- views of the two ranges would cost more than a short comparison
export function matchLength(
  a: Uint8Array,
  aAt: number,
  b: Uint8Array,
  bAt: number,
  length: number,
): number {
  let equal = 0;
  if (length >= WORDWISE_BYTES_MIN && a[aAt] === b[bAt])
    equal = equalWordBytes(viewOf(a, aAt), viewOf(b, bAt), length);
  while (equal < length && a[aAt + equal] === b[bAt + equal]) equal++;
  return equal;
}

function viewOf(bytes: Uint8Array, start: number): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset + start, bytes.length - start);
}

/** The length of the common prefix within `length` bytes, rounded down to 16. */
function equalWordBytes(a: DataView, b: DataView, length: number): number {
  let at = 0;
  for (; at + 16 <= length; at += 16) {
    const difference =
      (a.getInt32(at, true) ^ b.getInt32(at, true)) |
      (a.getInt32(at + 4, true) ^ b.getInt32(at + 4, true)) |
      (a.getInt32(at + 8, true) ^ b.getInt32(at + 8, true)) |
      (a.getInt32(at + 12, true) ^ b.getInt32(at + 12, true));
    if (difference !== 0) break;
  }
  return at;
}

/** Lexical order of unsigned bytes; negative, zero or positive like a sort comparator. */
export function compareBytes(a: Uint8Array, b: Uint8Array): number {
  const shared = a.length < b.length ? a.length : b.length;
  const at = matchLength(a, 0, b, 0, shared);
  return at < shared ? (a[at] as number) - (b[at] as number) : a.length - b.length;
}

export function equalBytes(a: Uint8Array, b: Uint8Array): boolean {
  return a.length === b.length && matchLength(a, 0, b, 0, a.length) === a.length;
}

export function concatBytes(parts: readonly Uint8Array[]): Uint8Array {
  let length = 0;
  for (const part of parts) length += part.length;
  const joined = new Uint8Array(length);
  let at = 0;
  for (const part of parts) {
    joined.set(part, at);
    at += part.length;
  }
  return joined;
}

/** Copies `bytes`. Use it for received bytes that must outlive the current event loop turn. */
export function copyBytes(bytes: Uint8Array): Uint8Array {
  return new Uint8Array(bytes);
}

/** The smallest key that is greater than `key`: `key` with a zero byte appended. */
export function keySuccessor(key: Uint8Array): Uint8Array {
  const next = new Uint8Array(key.length + 1);
  next.set(key);
  return next;
}

/**
 * The key as a string of one UTF-16 unit per byte, for `Map` and `Set` look-ups.
 * Two byte strings are equal exactly when their latin1 strings are. Not for the console's front end.
 */
export function latin1(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('latin1');
}

/** The inverse of {@link latin1}. */
export function fromLatin1(text: string): Uint8Array {
  const bytes = new Uint8Array(text.length);
  for (let i = 0; i < text.length; i++) bytes[i] = text.charCodeAt(i);
  return bytes;
}

/** 8-byte big-endian unsigned encoding of a counter below 2^53. */
export function writeU64Be(target: Uint8Array, at: number, value: number): void {
  const high = Math.floor(value / 0x1_0000_0000);
  const low = value >>> 0;
  target[at] = high >>> 24;
  target[at + 1] = high >>> 16;
  target[at + 2] = high >>> 8;
  target[at + 3] = high;
  target[at + 4] = low >>> 24;
  target[at + 5] = low >>> 16;
  target[at + 6] = low >>> 8;
  target[at + 7] = low;
}

/** Reads what {@link writeU64Be} wrote; values from 2^53 up lose precision. */
export function readU64Be(source: Uint8Array, at: number): number {
  return readU32Be(source, at) * 0x1_0000_0000 + readU32Be(source, at + 4);
}

export function readU32Be(source: Uint8Array, at: number): number {
  return (
    (((source[at] as number) << 24) |
      ((source[at + 1] as number) << 16) |
      ((source[at + 2] as number) << 8) |
      (source[at + 3] as number)) >>>
    0
  );
}

export function writeU32Be(target: Uint8Array, at: number, value: number): void {
  target[at] = value >>> 24;
  target[at + 1] = value >>> 16;
  target[at + 2] = value >>> 8;
  target[at + 3] = value;
}

/** 8-byte big-endian encoding of a 64-bit id; negative ids in two's complement. */
export function u64BeBytes(value: bigint): Uint8Array {
  const bytes = new Uint8Array(8);
  writeU32Be(bytes, 0, highHalf(value));
  writeU32Be(bytes, 4, lowHalf(value));
  return bytes;
}

/** Whether every byte is zero. Scans 32 bits at a time: opening a WAL checks a whole segment. */
export function isZero(bytes: Uint8Array): boolean {
  const isAligned = (bytes.byteOffset & 3) === 0;
  const words = isAligned ? new Uint32Array(bytes.buffer, bytes.byteOffset, bytes.length >> 2) : [];
  for (let i = 0; i < words.length; i++) if (words[i] !== 0) return false;
  for (let i = words.length * 4; i < bytes.length; i++) if (bytes[i] !== 0) return false;
  return true;
}

export function readU32Le(source: Uint8Array, at: number): number {
  return (
    ((source[at] as number) |
      ((source[at + 1] as number) << 8) |
      ((source[at + 2] as number) << 16) |
      ((source[at + 3] as number) << 24)) >>>
    0
  );
}
