/**
 * Caches a connection's decoded and validated request headers by the bytes of their HPACK block. A
 * gRPC client sends the same few blocks over and over, each a short sequence of table indexes, so a
 * hit skips both decoding and validation.
 */
import type { Frame } from './frame.ts';
import type { CheckedRequest } from './request-head.ts';

/** The longest block that is cached. A longer one has literals, and is unlikely to repeat. */
export const CACHED_BLOCK_BYTES_MAX = 64;
/** Slots of the direct-mapped cache; must be a power of two. */
const SLOTS = 8;

interface CacheEntry {
  readonly block: Uint8Array;
  readonly head: CheckedRequest;
}

export class HeaderBlockCache {
  readonly #slots: (CacheEntry | undefined)[] = Array.from({ length: SLOTS }, () => undefined);

  /** The cached headers for the payload of this frame, if any. */
  find({ bytes, start, end }: Frame): CheckedRequest | undefined {
    if (end - start > CACHED_BLOCK_BYTES_MAX) return undefined;
    const entry = this.#slots[slotOf(bytes, start, end)];
    if (entry === undefined || entry.block.length !== end - start) return undefined;
    for (let at = start; at < end; at++) {
      if (entry.block[at - start] !== bytes[at]) return undefined;
    }
    return entry.head;
  }

  /**
   * Caches a block, evicting the one in its slot. The block must not have changed the HPACK dynamic
   * table, since a hit would skip that change.
   */
  add({ bytes, start, end }: Frame, head: CheckedRequest): void {
    if (end - start > CACHED_BLOCK_BYTES_MAX) return;
    this.#slots[slotOf(bytes, start, end)] = { block: bytes.slice(start, end), head };
  }

  /** Must be called when the dynamic table changes: the same bytes may now mean other headers. */
  clear(): void {
    this.#slots.fill(undefined);
  }
}

function slotOf(bytes: Uint8Array, start: number, end: number): number {
  let sum = 0;
  for (let at = start; at < end; at++) sum = (sum * 31 + (bytes[at] as number)) | 0;
  return (sum ^ (sum >>> 8)) & (SLOTS - 1);
}
