/** Reads scattered chunks in batches, without holding their bytes. */
import type { ChunkAddress } from './chunk-address.ts';
import { type RowFile, throwBackendError } from './row-file.ts';

/** `at` is the index of the chunk's address. `chunk` is valid during the call. */
export type ChunkVisitor = (at: number, chunk: Uint8Array) => void;

export interface ChunkSource {
  readonly fileOf: (address: ChunkAddress) => RowFile;
  readonly isUrgent: boolean;
  readonly verify: (address: ChunkAddress, bytes: Uint8Array) => void;
}

interface Lookup {
  readonly address: ChunkAddress;
  readonly indexes: number[];
}

/** Visits the defined addresses in any order. A chunk whose address is repeated is read once. */
export function visitChunks(
  addresses: readonly (ChunkAddress | undefined)[],
  visit: ChunkVisitor,
  { fileOf, isUrgent, verify }: ChunkSource,
): Promise<void> {
  const lookups = lookupsOf(addresses);
  let left = lookups.length;
  return new Promise<void>((resolve, fail: (error: unknown) => void) => {
    if (left === 0) resolve();
    for (const { address, indexes } of lookups) {
      const done = (chunk: Uint8Array): void => {
        try {
          verify(address, chunk);
          for (const at of indexes) visit(at, chunk);
          if (--left === 0) resolve();
        } catch (error) {
          fail(error);
        }
      };
      fileOf(address).readBatched({
        position: address.offset,
        length: address.length,
        isUrgent,
        done,
        fail,
      });
    }
  }).catch(throwBackendError);
}

/** The distinct addresses, in their order on disk. */
function lookupsOf(addresses: readonly (ChunkAddress | undefined)[]): Lookup[] {
  const compare = ({ address: a }: Lookup, { address: b }: Lookup): number =>
    a.file - b.file || a.offset - b.offset;
  const all: Lookup[] = [];
  for (const [at, address] of addresses.entries())
    if (address !== undefined) all.push({ address, indexes: [at] });
  const distinct: Lookup[] = [];
  for (const lookup of all.sort(compare)) {
    const last = distinct.at(-1);
    if (last !== undefined && compare(last, lookup) === 0) last.indexes.push(...lookup.indexes);
    else distinct.push(lookup);
  }
  return distinct;
}
