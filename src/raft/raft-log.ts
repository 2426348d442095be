/**
 * The raft log of one member, and its cursors.
 *
 *     base <= applied <= applying <= min(commit, persisted)
 *     persisted <= handedOut <= last,   commit <= last
 *
 * - `handedOut`: the last entry that a Ready has returned for writing to the WAL.
 * - `persisted`: the last entry that the WAL has synced.
 * - `applying`: the last entry that a Ready has returned for applying.
 * - `applied`: the last entry that the state machine has applied.
 *
 * After `restore`, `applied < base` until the snapshot is installed. No entry is applied meanwhile.
 */
import { assert } from '../base/assert.ts';
import type { LogIndex, Term } from '../base/ids.ts';
import { type Entry, EntryType } from '../pb/index.ts';
import { EntryBuffer, type EntryId, entryBytes, totalBytes } from './entry-buffer.ts';
import { RaftError } from './errors.ts';

/** An in-flight write of Ready `number`. Once it is synced, the log is durable up to `index`. */
interface InflightWrite {
  readonly number: number;
  index: LogIndex;
}

export class RaftLog {
  #buffer: EntryBuffer;
  readonly #inflightWrites: InflightWrite[] = [];
  #handedOut: LogIndex;
  #persisted: LogIndex;
  #commit: LogIndex;
  #applying: LogIndex;
  #applied: LogIndex;
  #unappliedBytes: number;

  /** `entries` follow `base` and are persisted; base <= applied <= commit <= last. */
  constructor(
    base: EntryId,
    entries: readonly Entry[],
    { applied, commit }: { applied: LogIndex; commit: LogIndex },
  ) {
    this.#buffer = new EntryBuffer(base);
    for (const entry of entries) this.#buffer.push(entry);
    this.#handedOut = this.lastIndex;
    this.#persisted = this.lastIndex;
    this.#commit = commit;
    this.#applying = applied;
    this.#applied = applied;
    this.#unappliedBytes = totalBytes(this.#buffer.slice(applied + 1, this.lastIndex + 1));
    this.checkInvariants();
  }

  get firstIndex(): LogIndex {
    return this.#buffer.base.index + 1;
  }

  get lastIndex(): LogIndex {
    return this.#buffer.lastIndex;
  }

  get last(): EntryId {
    return { index: this.#buffer.lastIndex, term: this.#buffer.lastTerm };
  }

  get commit(): LogIndex {
    return this.#commit;
  }

  get applied(): LogIndex {
    return this.#applied;
  }

  get persisted(): LogIndex {
    return this.#persisted;
  }

  /** Memory used by the entries, in bytes. */
  get bytes(): number {
    return this.#buffer.bytes;
  }

  /** The lowest index to compact to so that at most `bytesMax` remain. */
  compactIndexToFit(bytesMax: number): LogIndex {
    return this.#buffer.compactIndexToFit(bytesMax);
  }

  /** Bytes of the entries after `applied`. */
  get unappliedBytes(): number {
    return this.#unappliedBytes;
  }

  /** Whether the state machine is still behind the snapshot that the log starts from. */
  get isInstalling(): boolean {
    return this.#applied < this.#buffer.base.index;
  }

  get hasUnsaved(): boolean {
    return this.#handedOut < this.lastIndex;
  }

  get hasApplicable(): boolean {
    return !this.isInstalling && this.#applying < this.#applicable;
  }

  get #applicable(): LogIndex {
    return Math.min(this.#commit, this.#persisted);
  }

  /** Term of the entry at `index`; undefined if it is compacted or beyond the end of the log. */
  term(index: LogIndex): Term | undefined {
    return this.#buffer.term(index);
  }

  /** Undefined if the entry is compacted or beyond the end of the log. */
  at(index: LogIndex): Entry | undefined {
    return this.#buffer.at(index);
  }

  matches(id: EntryId): boolean {
    return this.#buffer.term(id.index) === id.term;
  }

  /** Whether a log that ends with `last` is at least as up-to-date as this one (Raft §5.4.1). */
  isUpToDate(last: EntryId): boolean {
    const own = this.last;
    return last.term > own.term || (last.term === own.term && last.index >= own.index);
  }

  /** Adds one entry at the end. */
  push(entry: Entry): void {
    this.#buffer.push(entry);
    this.#unappliedBytes += entryBytes(entry);
  }

  /**
   * Appends a leader's entries, which follow `previous`, overwriting any that conflict (Raft §5.3).
   * Returns the index of the last entry known to match, or undefined if this log does not contain
   * `previous`. Throws RAFT_DIVERGED if a committed entry would be overwritten.
   */
  maybeAppend(previous: EntryId, entries: readonly Entry[]): LogIndex | undefined {
    if (!this.matches(previous)) return undefined;
    const firstNew = entries.findIndex((entry) => !this.matches(entry));
    if (firstNew >= 0) {
      const from = previous.index + 1 + firstNew;
      if (from <= this.lastIndex) this.#truncateFrom(from);
      for (let at = firstNew; at < entries.length; at++) this.push(entries[at] as Entry);
    }
    return previous.index + entries.length;
  }

  #truncateFrom(index: LogIndex): void {
    if (index <= this.#commit) {
      throw new RaftError(
        'RAFT_DIVERGED',
        `the leader sent an entry that conflicts with committed entry ${index}`,
      );
    }
    this.#unappliedBytes -= this.#buffer.truncateFrom(index);
    this.#handedOut = Math.min(this.#handedOut, index - 1);
    this.#persisted = Math.min(this.#persisted, index - 1);
    // An in-flight write of the truncated entries makes only the entries before them durable.
    for (const write of this.#inflightWrites) write.index = Math.min(write.index, index - 1);
  }

  /**
   * Resets the log to start after a snapshot at `base`, discarding all entries. The disk still has
   * the old log, of which only the committed prefix is known to match the snapshot.
   */
  restore(base: EntryId): void {
    assert(base.index > this.#commit, 'no snapshot takes back what is committed');
    assert(!this.isInstalling, 'one snapshot is installed at a time');
    this.#buffer = new EntryBuffer(base);
    this.#unappliedBytes = 0;
    this.#applying = this.#applied;
    this.#handedOut = Math.min(this.#handedOut, this.#commit);
    this.#persisted = Math.min(this.#persisted, this.#commit);
    for (const write of this.#inflightWrites) write.index = Math.min(write.index, this.#commit);
    this.#commit = base.index;
  }

  /**
   * The last entry at or before `index` whose term is at most `term`: the highest point at which
   * this log can match one that has `term` at `index`. The result has term 0 if that entry is
   * compacted.
   */
  findConflictByTerm(index: LogIndex, term: Term): EntryId {
    const base = this.#buffer.base.index;
    for (let at = Math.min(index, this.lastIndex); at >= base; at--) {
      const own = this.term(at) as Term;
      if (own <= term) return { index: at, term: own };
    }
    return { index: Math.min(index, base), term: 0 };
  }

  /** Entries from `from` on, at most `bytesMax` but at least one if there is one. */
  entriesFrom(from: LogIndex, bytesMax: number): Entry[] {
    const end = this.lastIndex + 1;
    return this.#buffer.slice(from, this.#buffer.sliceEnd(from, end, bytesMax));
  }

  /** Raises the commit index to `index`; a lower index is ignored. */
  commitTo(index: LogIndex): void {
    if (index <= this.#commit) return;
    assert(index <= this.lastIndex, 'commit <= last');
    this.#commit = index;
  }

  /**
   * Returns the entries that no Ready has included yet, and records them as the write of Ready
   * `number`. After `restore`, that write also includes the snapshot.
   */
  takeUnsaved(number: number): Entry[] {
    if (!this.hasUnsaved) return [];
    const from = Math.max(this.#handedOut, this.#buffer.base.index) + 1;
    const entries = this.#buffer.slice(from, this.lastIndex + 1);
    this.#handedOut = this.lastIndex;
    this.#inflightWrites.push({ number, index: this.lastIndex });
    return entries;
  }

  /** Records that the writes of all Readys up to `number` are durable. */
  persistedTo(number: number): void {
    const pending = this.#inflightWrites.findIndex((write) => write.number > number);
    const done = this.#inflightWrites.splice(
      0,
      pending < 0 ? this.#inflightWrites.length : pending,
    );
    for (const write of done) this.#persisted = Math.max(this.#persisted, write.index);
  }

  /** Takes committed and persisted entries to apply, at most `bytesMax` but at least one. */
  takeApplicable(bytesMax: number): Entry[] {
    if (!this.hasApplicable) return [];
    const from = this.#applying + 1;
    const end = this.#buffer.sliceEnd(from, this.#applicable + 1, bytesMax);
    this.#applying = end - 1;
    return this.#buffer.slice(from, end);
  }

  /** Records that the state machine has applied everything up to `index`. */
  appliedTo(index: LogIndex): void {
    if (this.isInstalling) {
      this.#snapshotInstalled(index);
      return;
    }
    assert(index >= this.#applied, 'applied never goes back');
    assert(index <= this.#applying, 'only what was handed out can have been applied');
    while (this.#applied < index) {
      this.#unappliedBytes -= entryBytes(this.#buffer.at(++this.#applied) as Entry);
    }
  }

  #snapshotInstalled(index: LogIndex): void {
    assert(index === this.#buffer.base.index, 'the snapshot is installed before all else');
    assert(index <= this.#persisted, 'a snapshot is on disk before it is installed');
    this.#applying = index;
    this.#applied = index;
  }

  /** Whether an entry after `applied` and up to `commit` changes the configuration. */
  get hasUnappliedConfChange(): boolean {
    return this.#hasConfChange(this.#applied + 1, this.#commit);
  }

  /** Whether {@link takeApplicable} has a configuration change to return. */
  get hasApplicableConfChange(): boolean {
    return this.#hasConfChange(this.#applying + 1, this.#applicable);
  }

  #hasConfChange(first: LogIndex, last: LogIndex): boolean {
    for (let index = first; index <= last; index++) {
      if (this.#buffer.at(index)?.type !== EntryType.EntryNormal) return true;
    }
    return false;
  }

  /** Discards the entries up to and including `index`, which must be applied. */
  compactTo(index: LogIndex): void {
    if (index <= this.#buffer.base.index) return;
    assert(index <= this.#applied, 'only applied entries are compacted');
    this.#buffer.compactTo(index);
  }

  checkInvariants(): void {
    this.#buffer.checkInvariants();
    assert(this.#applied <= this.#applying, 'applied <= applying');
    assert(this.#applying <= this.#commit, 'applying <= commit');
    assert(this.#applying <= this.#persisted, 'applying <= persisted');
    assert(this.#persisted <= this.#handedOut, 'persisted <= handedOut');
    assert(this.#handedOut <= this.lastIndex, 'handedOut <= last');
    assert(this.#commit <= this.lastIndex, 'commit <= last');
    const applied = Math.max(this.#applied, this.#buffer.base.index);
    const unapplied = this.#buffer.slice(applied + 1, this.lastIndex + 1);
    assert(this.#unappliedBytes === totalBytes(unapplied), 'unappliedBytes is the sum over them');
    let number = 0;
    for (const write of this.#inflightWrites) {
      assert(write.number > number, 'writes in flight are in the order of their Ready');
      assert(write.index <= this.#handedOut, 'a write vouches for handed-out entries only');
      number = write.number;
    }
  }
}
