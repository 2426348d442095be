/**
 * The heads of requests that came before, by the bytes of their header blocks: a client sends the
 * same few over and over, each a row of indexes into the header table.
 */
import type { Frame } from './frame.ts';
import type { CheckedRequest } from './request-head.ts';

/** Longest block that is kept, in bytes: a longer one spells out what will not come again. */
export const KNOWN_BLOCK_BYTES_MAX = 64;
/** Heads that are kept of a connection; a power of two. */
const PLACES = 8;

interface Known {
  readonly block: Uint8Array;
  readonly head: CheckedRequest;
}

export class HeaderBlockCache {
  readonly #places: (Known | undefined)[] = Array.from({ length: PLACES }, () => undefined);

  /** The head that the payload of `frame` stands for, if it is known. */
  find({ bytes, start, end }: Frame): CheckedRequest | undefined {
    if (end - start > KNOWN_BLOCK_BYTES_MAX) return undefined;
    const known = this.#places[placeOf(bytes, start, end)];
    if (known === undefined || known.block.length !== end - start) return undefined;
    for (let at = start; at < end; at++) {
      if (known.block[at - start] !== bytes[at]) return undefined;
    }
    return known.head;
  }

  /** Keeps the head of a block that has left the header table as it was. */
  add({ bytes, start, end }: Frame, head: CheckedRequest): void {
    if (end - start > KNOWN_BLOCK_BYTES_MAX) return;
    this.#places[placeOf(bytes, start, end)] = { block: bytes.slice(start, end), head };
  }

  /**
   * Forgets all heads: the header table has changed, and the same bytes may stand for something
   * else.
   */
  clear(): void {
    this.#places.fill(undefined);
  }
}

function placeOf(bytes: Uint8Array, start: number, end: number): number {
  let sum = 0;
  for (let at = start; at < end; at++) sum = (sum * 31 + (bytes[at] as number)) | 0;
  return (sum ^ (sum >>> 8)) & (PLACES - 1);
}
