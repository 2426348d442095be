/**
 * Encodes a batch of entries for the msgappv2 stream once for all followers, since a leader usually
 * sends them the same entries in the same turn.
 */
import { Entry, Writer } from '../../../pb/index.ts';

export class EncodedEntriesCache {
  readonly #writer = new Writer();
  /**
   * The batch that is in the writer. Log entries are immutable, so batches with the same first and
   * last entry are identical.
   */
  #first: Entry | undefined;
  #last: Entry | undefined;
  #count = 0;

  /**
   * Encodes the entries, each prefixed with its 64-bit big-endian length. The result is valid until
   * the next call, and must not be modified.
   */
  encode(entries: readonly Entry[]): Uint8Array {
    const hasSameEnds = entries[0] === this.#first && entries.at(-1) === this.#last;
    if (!hasSameEnds || entries.length !== this.#count) this.#encode(entries);
    return this.#writer.view();
  }

  /** Called after each `send` of the transport, since the next one has different entries. */
  clear(): void {
    if (this.#count > 0) this.#encode([]);
  }

  #encode(entries: readonly Entry[]): void {
    const writer = this.#writer;
    writer.reset();
    // The writer fills its buffer from the end.
    for (let at = entries.length - 1; at >= 0; at--) {
      const mark = writer.length;
      Entry.write(entries[at] as Entry, writer);
      writer.u64Be(writer.length - mark);
    }
    this.#first = entries[0];
    this.#last = entries.at(-1);
    this.#count = entries.length;
  }
}
