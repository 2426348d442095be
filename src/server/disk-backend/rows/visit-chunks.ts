/** Reads scattered chunks in batches, and lends each to a visitor. */
import type { BatchedRead } from '../../../base/ports/file-system.ts';
import type { ChunkAddress } from './chunk-address.ts';
import { type RowFile, throwBackendError } from './row-file.ts';

/** `at` is the position of the chunk's address. `chunk` is lent for the call. */
export type VisitChunk = (at: number, chunk: Uint8Array) => void;

export interface ChunkSource {
  readonly fileOf: (address: ChunkAddress) => RowFile;
  readonly isUrgent: boolean;
  /** Called once for each chunk that was read. Throws if it is corrupt. */
  readonly accept: (address: ChunkAddress, bytes: Uint8Array, isVerified: boolean) => void;
}

/** What the reads of one call share. */
interface Visit {
  readonly source: ChunkSource;
  readonly visit: VisitChunk;
  readonly resolve: () => void;
  readonly reject: (error: unknown) => void;
  readsLeft: number;
  hasFailed: boolean;
}

/** Has no closure or promise, since thousands wait at once, and survive garbage collections. */
class ChunkRead implements BatchedRead {
  readonly extent: ChunkAddress;
  readonly at: number;
  /** The next position that has the same address. It is not read again. */
  twin: ChunkRead | undefined = undefined;
  readonly #visit: Visit;

  constructor(address: ChunkAddress, at: number, visit: Visit) {
    this.extent = address;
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
      source.accept(this.extent, chunk, isVerified);
      visit(this.at, chunk);
      for (let next = this.twin; next !== undefined; next = next.twin) visit(next.at, chunk);
      if (--this.#visit.readsLeft === 0) resolve();
    } catch (error) {
      this.fail(error);
    }
  }

  fail(error: unknown): void {
    this.#visit.hasFailed = true;
    this.#visit.reject(error);
  }
}

/** Visits the defined addresses, mostly in order. After a failure, nothing more is visited. */
export function visitChunks(
  addresses: readonly (ChunkAddress | undefined)[],
  visit: VisitChunk,
  source: ChunkSource,
): Promise<void> {
  return new Promise<void>((resolve, reject) => {
    const shared = { source, visit, resolve, reject, readsLeft: 0, hasFailed: false };
    const lastAtOffset = new Map<number, ChunkRead>();
    for (let at = 0; at < addresses.length; at++) {
      const address = addresses[at];
      if (address === undefined) continue;
      const read = new ChunkRead(address, at, shared);
      const last = lastAtOffset.get(address.offset);
      lastAtOffset.set(address.offset, read);
      if (last?.extent.file === address.file) last.twin = read;
      else {
        shared.readsLeft++;
        source.fileOf(address).readBatched(read);
      }
    }
    if (shared.readsLeft === 0) resolve();
  }).catch(throwBackendError);
}
