/** Reads the values of many rows: on this thread from the page cache, else in the thread pool. */

import { briefBytes } from '../../../base/byte-arena.ts';
import { valueIn } from './chunk.ts';
import type { ChunkAddress } from './chunk-address.ts';
import { PARALLEL_READS } from './extent-reader.ts';
import { nextTurn } from './machine.ts';
import type { RowFiles } from './row-files.ts';

/**
 * The values of `keys`, whose chunks are at `addresses`. They are copies: a view would keep its whole
 * chunk in memory, which no budget counts. Short ones share their buffers.
 */
export async function readValues(
  files: RowFiles,
  keys: readonly Uint8Array[],
  addresses: readonly (ChunkAddress | undefined)[],
): Promise<(Uint8Array | undefined)[]> {
  const values: (Uint8Array | undefined)[] = keys.map(() => undefined);
  const take = (at: number, chunk: Uint8Array): void => {
    const value = valueIn(chunk, keys[at] as Uint8Array);
    values[at] = value && briefBytes.copy(value);
  };
  const wanted = addresses
    .map((address, at) => address && { address, at })
    .filter((one) => one !== undefined)
    .sort((a, b) => a.address.file - b.address.file || a.address.offset - b.address.offset);
  for (let next = 0; next < wanted.length; next += PARALLEL_READS) {
    // A cached chunk costs this thread less than handing it to the pool, so the pool is no relief.
    if (!files.pace.hasTime(files.machine.clock.monotonicMs())) await nextTurn(files.machine);
    const nowMs = files.machine.clock.monotonicMs();
    const cold: typeof wanted = [];
    for (const one of wanted.slice(next, next + PARALLEL_READS)) {
      if (files.pace.isCold(nowMs)) cold.push(one);
      else take(one.at, files.readSync(one.address));
    }
    if (cold.length === 0) continue;
    const chunks = await files.readEach(cold.map(({ address }) => address));
    for (const [i, { at }] of cold.entries()) take(at, chunks[i] as Uint8Array);
  }
  return values;
}
