/** The applied entries that may not be in the backup yet. Every member keeps them: it may lead next. */
import type { LogIndex, Revision } from '../../../base/ids.ts';
import type { Entry } from '../../../pb/index.ts';

export interface AppliedEntry {
  readonly entry: Entry;
  readonly index: LogIndex;
  /** 0 for an entry that was applied before the member's start. */
  readonly revision: Revision;
  readonly monotonicMs: number;
}

/** Beyond this the older half is discarded, and the backup continues with a new series. */
export const RECENT_BYTES_MAX: number = 128 * 1024 * 1024;
export const SEGMENT_BYTES: number = 4 * 1024 * 1024;
/** Memory of the objects around an entry's data. */
const ENTRY_BYTES = 256;

export class RecentEntries {
  readonly #entries: AppliedEntry[] = [];
  #bytes = 0;

  get bytes(): number {
    return this.#bytes;
  }

  get first(): AppliedEntry | undefined {
    return this.#entries[0];
  }

  /** Entries before a gap, which a snapshot of another member leaves, are discarded. */
  add(applied: AppliedEntry): void {
    if (this.#entries.at(-1)?.index !== applied.index - 1) this.dropBefore(applied.index);
    this.#entries.push(applied);
    this.#bytes += bytesOf(applied);
    if (this.#bytes > RECENT_BYTES_MAX)
      this.dropBefore(applied.index - (this.#entries.length >> 1));
  }

  dropBefore(index: LogIndex): void {
    for (const dropped of this.#entries.splice(0, this.#offsetOf(index)))
      this.#bytes -= bytesOf(dropped);
  }

  at(index: LogIndex): AppliedEntry | undefined {
    return this.#entries[this.#offsetOf(index)];
  }

  /** Whether the entries from `first` to `last` are all here, and change nothing. */
  areEmpty(first: LogIndex, last: LogIndex): boolean {
    for (let index = first; index <= last; index++) {
      const applied = this.at(index);
      if (applied === undefined || bytesOf(applied) > ENTRY_BYTES) return false;
    }
    return true;
  }

  /** Entries for one segment. It never ends with an empty one, which would not identify a history. */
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
