/**
 * The in-memory buffer of applied entries that may not be in the backup yet. Followers keep it too,
 * so that a new leader can continue the series where the previous one stopped.
 */
import type { LogIndex, Revision } from '../../base/ids.ts';
import type { Entry } from '../../pb/index.ts';

export interface AppliedEntry {
  readonly entry: Entry;
  readonly index: LogIndex;
  /** The revision after the entry; 0 (unknown) if it was applied before the member started. */
  readonly revision: Revision;
  /** When the entry was applied, or read from the WAL at startup. */
  readonly monotonicMs: number;
}

/** Target size of a segment. The entry that reaches it is still included. */
export const SEGMENT_BYTES: number = 4 * 1024 * 1024;
/** Estimated memory overhead per entry, and thus the accounted size of an empty entry. */
const ENTRY_BYTES = 256;

/** Invariant: the buffered entries have consecutive indexes. */
export class RecentEntries {
  readonly #entries: AppliedEntry[] = [];
  readonly #bytesMax: number;
  #bytes = 0;

  /**
   * `bytesMax` bounds memory while the store is unreachable. Above it the older half of the entries
   * is discarded, and the backup has to continue with a new series and a new snapshot.
   */
  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  get bytes(): number {
    return this.#bytes;
  }

  get first(): AppliedEntry | undefined {
    return this.#entries[0];
  }

  /** The first entry that this process has applied. */
  get firstSinceStart(): AppliedEntry | undefined {
    return this.#entries.find(({ revision }) => revision > 0);
  }

  /**
   * Appends an entry. After a gap, which a snapshot from the leader leaves, older ones are dropped.
   */
  add(applied: AppliedEntry): void {
    if (this.#entries.at(-1)?.index !== applied.index - 1) this.dropBefore(applied.index);
    this.#entries.push(applied);
    this.#bytes += bytesOf(applied);
    if (this.#bytes > this.#bytesMax) this.dropBefore(applied.index - (this.#entries.length >> 1));
  }

  /** Discards the entries below `index`; the entry at `index` stays. */
  dropBefore(index: LogIndex): void {
    for (const dropped of this.#entries.splice(0, this.#offsetOf(index)))
      this.#bytes -= bytesOf(dropped);
  }

  at(index: LogIndex): AppliedEntry | undefined {
    return this.#entries[this.#offsetOf(index)];
  }

  /**
   * Whether all entries in [first, last] are buffered and have no data. True for an empty range.
   */
  areEmpty(first: LogIndex, last: LogIndex): boolean {
    for (let index = first; index <= last; index++) {
      const applied = this.at(index);
      if (applied === undefined || bytesOf(applied) > ENTRY_BYTES) return false;
    }
    return true;
  }

  /**
   * The entries after `index` for one segment of about `bytesMax`. Trailing empty entries, such as
   * a new leader's no-op, are left for the next segment: a clone can have an identical one, so it
   * would not identify a history. The result is empty if only such entries remain.
   */
  segmentAfter(index: LogIndex, bytesMax = SEGMENT_BYTES): AppliedEntry[] {
    const start = Math.max(0, this.#offsetOf(index + 1));
    let end = start;
    for (let at = start, bytes = 0; at < this.#entries.length && bytes < bytesMax; at++) {
      const size = bytesOf(this.#entries[at] as AppliedEntry);
      if (size === ENTRY_BYTES) continue;
      bytes += size;
      end = at + 1;
    }
    return this.#entries.slice(start, end);
  }

  #offsetOf(index: LogIndex): number {
    return index - (this.first?.index ?? 0);
  }
}

function bytesOf({ entry }: AppliedEntry): number {
  return ENTRY_BYTES + (entry.data?.length ?? 0);
}
