/** Takes the values of rows out of their chunks. */

import type { KeyList, ValueVisitor } from '../../../base/ports/backend.ts';
import { valueIn } from './chunk.ts';
import type { ChunkVisitor } from './visit-chunks.ts';

/** A longer value gets a buffer of its own, which its reader can keep without a copy. */
const SCRATCH_VALUE_BYTES_MAX = 32 * 1024;
/** So much longer than any value in it that none `isLasting`. */
const scratch = new ArrayBuffer(SCRATCH_VALUE_BYTES_MAX + 256);

/** Returns the visitor for the chunks of `keys`, which passes their values to `visit`. */
export function valuesOf(keys: KeyList, visit: ValueVisitor): ChunkVisitor {
  return (at, chunk) => {
    const value = valueIn(chunk, keys.at(at) as Uint8Array);
    if (value !== undefined) visit(at, unshared(value));
  };
}

/** V8 copies from shared memory byte by byte, unless both sides are aligned alike. */
function unshared(value: Uint8Array): Uint8Array {
  const [{ length }, skew] = [value, value.byteOffset % 8];
  const buffer = length > SCRATCH_VALUE_BYTES_MAX ? new ArrayBuffer(skew + length) : scratch;
  const copy = new Uint8Array(buffer, skew, length);
  copy.set(value);
  return copy;
}
