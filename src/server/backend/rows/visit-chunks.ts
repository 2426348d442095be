/** Reads scattered chunks in batches, without holding their bytes. */
import type { BatchedRead } from '../../../base/ports/file-system.ts';
import type { ChunkAddress } from './chunk-address.ts';
import type { RowFile } from './row-file.ts';
import { throwBackendError } from './row-file.ts';

/** `at` is the index of the chunk's address. `chunk` is valid during the call, and may be shared memory. */
export type ChunkVisitor = (at: number, chunk: Uint8Array) => void;

export interface ChunkSource {
  readonly fileOf: (address: ChunkAddress) => RowFile;
  readonly isUrgent: boolean;
  /** Called for each chunk. Throws unless it `isVerified`, or has its checksum. */
  readonly verify: (address: ChunkAddress, bytes: Uint8Array, isVerified: boolean) => void;
}

interface Visit {
  readonly source: ChunkSource;
  readonly visit: ChunkVisitor;
  readonly resolve: () => void;
  readonly reject: (error: unknown) => void;
  left: number;
}

/** One object without closures, since thousands wait at once, and survive garbage collections. */
class Lookup implements BatchedRead {
  readonly address: ChunkAddress;
  readonly at: number;
  /** Another lookup of the same chunk. */
  twin: Lookup | undefined = undefined;
  readonly #visit: Visit;

  constructor(address: ChunkAddress, at: number, visit: Visit) {
    this.address = address;
    this.at = at;
    this.#visit = visit;
  }

  get isUrgent(): boolean {
    return this.#visit.source.isUrgent;
  }

  done(chunk: Uint8Array, isVerified: boolean): void {
    const { source, visit, resolve } = this.#visit;
    try {
      source.verify(this.address, chunk, isVerified);
      visit(this.at, chunk);
      for (let next = this.twin; next !== undefined; next = next.twin) visit(next.at, chunk);
      if (--this.#visit.left === 0) resolve();
    } catch (error) {
      this.fail(error);
    }
  }

  fail(error: unknown): void {
    this.#visit.reject(error);
  }
}

/** Visits the defined addresses in any order. A chunk whose address is repeated is read once. */
export function visitChunks(
  addresses: readonly (ChunkAddress | undefined)[],
  visit: ChunkVisitor,
  source: ChunkSource,
): Promise<void> {
  return new Promise<void>((resolve, reject) => {
    const shared = { source, visit, resolve, reject, left: 0 };
    const all: Lookup[] = [];
    addresses.forEach((address, at) => address && all.push(new Lookup(address, at, shared)));
    let last: Lookup | undefined;
    for (const lookup of all.sort(byPosition)) {
      if (last !== undefined && byPosition(last, lookup) === 0) last.twin = lookup;
      else {
        shared.left++;
        source.fileOf(lookup.address).readBatched(lookup);
      }
      last = lookup;
    }
    if (last === undefined) resolve();
  }).catch(throwBackendError);
}

function byPosition({ address: a }: Lookup, { address: b }: Lookup): number {
  return a.file - b.file || a.offset - b.offset;
}
