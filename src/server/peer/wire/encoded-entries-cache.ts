/**
 * Encodes batches of entries for the msgappv2 stream once for all followers, since a leader usually
 * sends them the same entries in the same turn.
 */
import { Entry, Writer } from '../../../pb/index.ts';

/** The cache is cleared when it would exceed this size. */
export const ENTRIES_CACHE_BYTES_MAX: number = 2 * 1024 * 1024;

interface EncodedBatch {
  readonly count: number;
  readonly last: Entry;
  readonly bytes: Uint8Array;
}

export class EncodedEntriesCache {
  readonly #writer = new Writer();
  /**
   * Encoded batches, keyed by their first entry. Log entries are immutable, so batches with the
   * same first and last entry are identical.
   */
  readonly #batches = new Map<Entry, EncodedBatch>();
  #bytes = 0;

  /**
   * Encodes the entries, each prefixed with its 64-bit big-endian length. The result is shared
   * between callers, and must not be modified.
   */
  encode(entries: readonly Entry[]): Uint8Array {
    const [first] = entries;
    const last = entries.at(-1);
    if (first === undefined || last === undefined) return new Uint8Array(0);
    const cached = this.#batches.get(first);
    if (cached?.last === last && cached.count === entries.length) return cached.bytes;
    const batch = { count: entries.length, last, bytes: this.#encode(entries) };
    if (this.#bytes + batch.bytes.length > ENTRIES_CACHE_BYTES_MAX) this.clear();
    this.#bytes += batch.bytes.length - (this.#batches.get(first)?.bytes.length ?? 0);
    this.#batches.set(first, batch);
    return batch.bytes;
  }

  /** Called after each `send` of the transport, since the next one has different entries. */
  clear(): void {
    if (this.#batches.size > 0) this.#batches.clear();
    this.#bytes = 0;
  }

  #encode(entries: readonly Entry[]): Uint8Array {
    const writer = this.#writer;
    writer.reset();
    // The writer fills its buffer from the end.
    for (let at = entries.length - 1; at >= 0; at--) {
      const mark = writer.length;
      Entry.write(entries[at] as Entry, writer);
      writer.u64Be(writer.length - mark);
    }
    return writer.finishBrief();
  }
}
