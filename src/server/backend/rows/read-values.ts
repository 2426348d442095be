/** Reads the values of many rows: on this thread from the page cache, else in the thread pool. */

import { briefBytes } from '../../../base/byte-arena.ts';
import { valueIn } from './chunk.ts';
import type { ChunkAddress } from './chunk-address.ts';
import { PARALLEL_READS } from './extent-reader.ts';
import { nextTurn } from './machine.ts';
import type { RowFiles } from './row-files.ts';

/**
 * Reads the values of `keys`, whose chunks are at `addresses`. Returns copies, since a view would
 * retain its whole chunk outside the memory budget. Short values share buffers.
 */
export async function readValues(
  files: RowFiles,
  keys: readonly Uint8Array[],
  addresses: readonly (ChunkAddress | undefined)[],
): Promise<(Uint8Array | undefined)[]> {
  const values: (Uint8Array | undefined)[] = keys.map(() => undefined);
  const copyValue = (at: number, chunk: Uint8Array): void => {
    const value = valueIn(chunk, keys[at] as Uint8Array);
    values[at] = value && briefBytes.copy(value);
  };
  const lookups = addresses
    .map((address, at) => address && { address, at })
    .filter((lookup) => lookup !== undefined)
    .sort((a, b) => a.address.file - b.address.file || a.address.offset - b.address.offset);
  for (let next = 0; next < lookups.length; next += PARALLEL_READS) {
    // Yield instead of using the pool: a handoff costs this thread more than a cached read.
    if (!files.pace.hasTime(files.machine.clock.monotonicMs())) await nextTurn(files.machine);
    const nowMs = files.machine.clock.monotonicMs();
    const cold: typeof lookups = [];
    for (const lookup of lookups.slice(next, next + PARALLEL_READS)) {
      if (files.pace.isCold(nowMs)) cold.push(lookup);
      else copyValue(lookup.at, files.readSync(lookup.address));
    }
    if (cold.length === 0) continue;
    const chunks = await files.readEach(cold.map(({ address }) => address));
    for (const [i, { at }] of cold.entries()) copyValue(at, chunks[i] as Uint8Array);
  }
  return values;
}
