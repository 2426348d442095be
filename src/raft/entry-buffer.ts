/**
 * The in-memory entries of the raft log: a contiguous range after `base`.
 *
 * `base` is the last compacted entry ({0, 0} if there is none), like the dummy entry of etcd's
 * MemoryStorage: only its index and term are known. Entries are shared, and are never copied or
 * modified.
 */
import { assert } from '../base/assert.ts';
import type { LogIndex, Term } from '../base/ids.ts';
import type { Entry } from '../pb/index.ts';

/** Identifies an entry: index and term are unique in a cluster (Raft §5.3, Log Matching). */
export interface EntryId {
  readonly index: LogIndex;
  readonly term: Term;
}

/** Size of an entry excluding its data: an estimate for memory, an upper bound on the wire. */
const ENTRY_OVERHEAD_BYTES = 32;

/** Size of an entry, as used by all byte limits of this module. */
export function entryBytes(entry: Entry): number {
  return ENTRY_OVERHEAD_BYTES + (entry.data?.length ?? 0);
}

export function totalBytes(entries: readonly Entry[]): number {
  let bytes = 0;
  for (const entry of entries) bytes += entryBytes(entry);
  return bytes;
}

export class EntryBuffer {
  #base: EntryId;
  #entries: Entry[] = [];
  #bytes = 0;

  constructor(base: EntryId) {
    this.#base = { index: base.index, term: base.term };
  }

  get base(): EntryId {
    return this.#base;
  }

  get lastIndex(): LogIndex {
    return this.#base.index + this.#entries.length;
  }

  get lastTerm(): Term {
    return this.#entries.at(-1)?.term ?? this.#base.term;
  }

  /** Sum of {@link entryBytes} over all entries. */
  get bytes(): number {
    return this.#bytes;
  }

  /** Term of the entry at `index`, undefined before the base and after the end. */
  term(index: LogIndex): Term | undefined {
    if (index === this.#base.index) return this.#base.term;
    return this.at(index)?.term;
  }

  at(index: LogIndex): Entry | undefined {
    return this.#entries[index - this.#base.index - 1];
  }

  /** Appends one entry, and takes ownership of it. */
  push(entry: Entry): void {
    assert(entry.index === this.lastIndex + 1, 'entry indexes must be consecutive');
    assert(entry.term >= this.lastTerm, 'entry terms must not decrease');
    this.#entries.push(entry);
    this.#bytes += entryBytes(entry);
  }

  /** Removes the entries from `index` on, and returns their total size. */
  truncateFrom(index: LogIndex): number {
    assert(index > this.#base.index, 'a truncation must start after the base');
    const dropped = totalBytes(this.#entries.splice(index - this.#base.index - 1));
    this.#bytes -= dropped;
    return dropped;
  }

  /** Makes `index` the new base, and discards the entries up to and including it. */
  compactTo(index: LogIndex): void {
    const term = this.term(index);
    assert(term !== undefined, 'the new base must be in the buffer');
    const dropped = this.#entries.slice(0, index - this.#base.index);
    this.#entries = this.#entries.slice(dropped.length);
    this.#bytes -= totalBytes(dropped);
    this.#base = { index, term };
  }

  /** Entries [from, to), which must all be present, in a new array. */
  slice(from: LogIndex, to: LogIndex): Entry[] {
    assert(from > this.#base.index, 'a slice must start after the base');
    assert(to <= this.lastIndex + 1, 'a slice must end within the buffer');
    return this.#entries.slice(from - this.#base.index - 1, to - this.#base.index - 1);
  }

  /**
   * The exclusive end of the longest prefix of [from, to) that fits in `bytesMax`. The first entry
   * is always included, so that an oversized entry does not block progress.
   */
  sliceEnd(from: LogIndex, to: LogIndex, bytesMax: number): LogIndex {
    let bytes = 0;
    for (let index = from; index < to; index++) {
      bytes += entryBytes(this.at(index) as Entry);
      if (bytes > bytesMax && index > from) return index;
    }
    return to;
  }

  /**
   * The lowest index to compact to so that at most `bytesMax` remain; `base.index` if all entries
   * fit.
   */
  compactIndexToFit(bytesMax: number): LogIndex {
    if (this.#bytes <= bytesMax) return this.#base.index;
    let index = this.lastIndex;
    for (let bytes = 0; index > this.#base.index; index--) {
      bytes += entryBytes(this.at(index) as Entry);
      if (bytes > bytesMax) break;
    }
    return index;
  }

  checkInvariants(): void {
    let previous = this.#base;
    for (const entry of this.#entries) {
      assert(entry.index === previous.index + 1, 'entry indexes must be consecutive');
      assert(entry.term >= previous.term, 'entry terms must not decrease');
      previous = entry;
    }
    assert(this.#bytes === totalBytes(this.#entries), 'the byte count must match the entries');
  }
}
