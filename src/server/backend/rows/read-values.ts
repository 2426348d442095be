/** Reads the values of many rows, off the calling thread. */

import { briefBytes } from '../../../base/byte-arena.ts';
import { valueIn } from './chunk.ts';
import type { ChunkAddress } from './chunk-address.ts';
import type { RowFiles } from './row-files.ts';

/**
 * Reads the values of `keys`, whose chunks are at `addresses`. Returns copies, since a view would
 * retain its whole chunk outside the memory budget. Short values share buffers.
 */
export async function readValues(
  files: RowFiles,
  keys: readonly Uint8Array[],
  addresses: readonly (ChunkAddress | undefined)[],
  isUrgent = false,
): Promise<(Uint8Array | undefined)[]> {
  const values: (Uint8Array | undefined)[] = keys.map(() => undefined);
  await files.visit(
    addresses,
    (at, chunk) => {
      const value = valueIn(chunk, keys[at] as Uint8Array);
      values[at] = value && copyAligned(value);
    },
    isUrgent,
  );
  return values;
}

/** V8 copies from shared memory byte by byte, unless both sides are aligned alike. */
function copyAligned(value: Uint8Array): Uint8Array {
  const copy = briefBytes.take(value.length, value.byteOffset % 8);
  copy.set(value);
  return copy;
}
