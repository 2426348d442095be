/** The applied entries that may not be in the backup yet. Every member keeps them: it may lead next. */
import { equalBytes } from '../../../base/bytes.ts';
import type { LogIndex } from '../../../base/ids.ts';
import { Entry } from '../../../pb/index.ts';
import type { AppliedEntry } from './log-piece.ts';

/** Beyond this the older half is given up, and the backup goes on with a new series. */
export const RECENT_BYTES_MAX: number = 128 * 1024 * 1024;
export const PIECE_BYTES: number = 4 * 1024 * 1024;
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

  /** Entries before a gap, which a snapshot of another member leaves, are given up. */
  add(applied: AppliedEntry): void {
    if (this.#entries.at(-1)?.index !== applied.index - 1) this.dropBefore(applied.index);
    this.#entries.push(applied);
    this.#bytes += bytesOf(applied);
    if (this.#bytes > RECENT_BYTES_MAX)
      this.dropBefore(applied.index - (this.#entries.length >> 1));
  }

  dropBefore(index: LogIndex): void {
    for (const dropped of this.#entries.splice(0, this.#placeOf(index)))
      this.#bytes -= bytesOf(dropped);
  }

  at(index: LogIndex): AppliedEntry | undefined {
    return this.#entries[this.#placeOf(index)];
  }

  /** Whether this very entry is among them. Requests have ids of their own, so no other history has it. */
  has(entry: Entry): boolean {
    const own = this.at(entry.index);
    return own !== undefined && equalBytes(Entry.encode(own.entry), Entry.encode(entry));
  }

  /** Entries for one piece. It never ends with an empty one, by which no history could be told from another. */
  pieceAfter(index: LogIndex, bytesMax = PIECE_BYTES): AppliedEntry[] {
    const start = Math.max(0, this.#placeOf(index + 1));
    let end = start;
    for (let at = start, bytes = 0; at < this.#entries.length && bytes < bytesMax; at++) {
      const size = bytesOf(this.#entries[at] as AppliedEntry);
      if (size === ENTRY_BYTES) continue;
      bytes += size;
      end = at + 1;
    }
    return this.#entries.slice(start, end);
  }

  #placeOf(index: LogIndex): number {
    return index - (this.first?.index ?? 0);
  }
}

function bytesOf({ entry }: AppliedEntry): number {
  return ENTRY_BYTES + (entry.data?.length ?? 0);
}
