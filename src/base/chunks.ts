/** Messages that are too long to be copied into one buffer within a turn. */
import { concatBytes } from './bytes.ts';

/** Consecutive parts of one byte string. */
export type Chunks = readonly Uint8Array[];

export type MaybeChunked = Uint8Array | Chunks;

export function lengthOf(bytes: MaybeChunked): number {
  if (bytes instanceof Uint8Array) return bytes.length;
  return bytes.reduce((sum, chunk) => sum + chunk.length, 0);
}

/** The bytes in one buffer. Only chunks are copied. */
export function joined(bytes: MaybeChunked): Uint8Array {
  return bytes instanceof Uint8Array ? bytes : concatBytes(bytes);
}
