/**
 * Encodes runs of entries for the append stream, once for all followers: a leader mostly sends them
 * the same entries in the same turn.
 */
import { Entry, Writer } from '../../../pb/index.ts';

/** Encoded bytes that are kept; beyond that, runs are forgotten and encoded again. */
export const ENTRY_RUNS_BYTES_MAX: number = 2 * 1024 * 1024;

interface Run {
  readonly count: number;
  readonly last: Entry;
  readonly bytes: Uint8Array;
}

export class EntryRuns {
  readonly #writer = new Writer();
  /**
   * The encoded runs by their first entry. Entries of a log never change, so runs with the same
   * first and last entry are the same.
   */
  readonly #runs = new Map<Entry, Run>();
  #bytes = 0;

  /**
   * The encoded entries, each behind its length in eight bytes, big-endian. Callers share the
   * result, and must not change it.
   */
  encoded(entries: readonly Entry[]): Uint8Array {
    const [first] = entries;
    const last = entries.at(-1);
    if (first === undefined || last === undefined) return new Uint8Array(0);
    const known = this.#runs.get(first);
    if (known?.last === last && known.count === entries.length) return known.bytes;
    const run = { count: entries.length, last, bytes: this.#encode(entries) };
    if (this.#bytes + run.bytes.length > ENTRY_RUNS_BYTES_MAX) this.clear();
    this.#bytes += run.bytes.length - (this.#runs.get(first)?.bytes.length ?? 0);
    this.#runs.set(first, run);
    return run.bytes;
  }

  /** Forgets all runs; called at the end of a turn, since the next one has other entries. */
  clear(): void {
    if (this.#runs.size > 0) this.#runs.clear();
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
