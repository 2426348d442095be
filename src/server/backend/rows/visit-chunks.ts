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
  hasFailed: boolean;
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
    const { source, visit, resolve, hasFailed } = this.#visit;
    if (hasFailed) return;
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
    this.#visit.hasFailed = true;
    this.#visit.reject(error);
  }
}

/**
 * Visits the defined addresses, mostly in order. A chunk whose address is repeated is read once.
 * After a failure, nothing more is visited.
 */
export function visitChunks(
  addresses: readonly (ChunkAddress | undefined)[],
  visit: ChunkVisitor,
  source: ChunkSource,
): Promise<void> {
  return new Promise<void>((resolve, reject) => {
    const shared = { source, visit, resolve, reject, left: 0, hasFailed: false };
    const lastAt = new Map<number, Lookup>();
    for (let at = 0; at < addresses.length; at++) {
      const address = addresses[at];
      if (address === undefined) continue;
      const lookup = new Lookup(address, at, shared);
      const last = lastAt.get(address.offset);
      lastAt.set(address.offset, lookup);
      if (last?.address.file === address.file) last.twin = lookup;
      else {
        shared.left++;
        source.fileOf(address).readBatched(lookup);
      }
    }
    if (shared.left === 0) resolve();
  }).catch(throwBackendError);
}
