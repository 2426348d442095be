/** Chunked byte strings, for messages too long to copy into one buffer in an event loop turn. */
import { concatBytes } from './bytes.ts';

/** Consecutive parts of one byte string. */
export type Chunks = readonly Uint8Array[];

export type MaybeChunked = Uint8Array | Chunks;

/** A byte range that can be sliced, whether in memory or in a spool file. */
interface Sliceable<Slice> {
  readonly length: number;
  subarray(start: number, end: number): Slice;
}

export function lengthOf(bytes: Uint8Array | readonly { readonly length: number }[]): number {
  if (bytes instanceof Uint8Array) return bytes.length;
  return bytes.reduce((sum, chunk) => sum + chunk.length, 0);
}

/** Concatenates chunks. A single buffer is returned without a copy. */
export function joined(bytes: MaybeChunked): Uint8Array {
  return bytes instanceof Uint8Array ? bytes : concatBytes(bytes);
}

/** Splits a chunked byte string into consecutive parts, without copying. */
export class ChunkCutter<Chunk extends Sliceable<Chunk>> {
  readonly #chunks: readonly Chunk[];
  #next = 0;
  /** Bytes already consumed from the chunk at `#next`. */
  #taken = 0;

  constructor(chunks: readonly Chunk[]) {
    this.#chunks = chunks;
  }

  get isDone(): boolean {
    return this.#next === this.#chunks.length;
  }

  /** The next `length` bytes, or the rest. */
  take(length: number): Chunk[] {
    return this.#take(length, false);
  }

  /** Like {@link take}, but rounds up to the next chunk boundary. */
  takeWhole(length: number): Chunk[] {
    return this.#take(length, true);
  }

  #take(length: number, isWhole: boolean): Chunk[] {
    const taken: Chunk[] = [];
    for (let left = length; left > 0 && !this.isDone;) {
      const chunk = this.#chunks[this.#next] as Chunk;
      const start = this.#taken;
      const end = isWhole ? chunk.length : Math.min(chunk.length, start + left);
      taken.push(end - start === chunk.length ? chunk : chunk.subarray(start, end));
      left -= end - start;
      this.#taken = end === chunk.length ? 0 : end;
      if (end === chunk.length) this.#next++;
    }
    return taken;
  }
}
