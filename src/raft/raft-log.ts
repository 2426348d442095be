/**
 * The raft log of one member, and its cursors.
 *
 *     base <= applied <= applying <= commit <= last
 *     base <= persisted <= handedOut <= last
 *
 * - `handedOut`: the last entry that a Ready has returned for writing to the WAL.
 * - `persisted`: the last entry that the WAL has synced.
 * - `applying`: the last entry that a Ready has returned for applying.
 * - `applied`: the last entry that the state machine has applied.
 *
 * A committed entry is on the disks of a quorum, so it may be applied before it is persisted here,
 * unless it changes the configuration.
 *
 * After `restore`, `persisted < base` until the snapshot is synced, and `applied < base` until it is
 * installed. No entry is applied meanwhile.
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
  #unpersistedBytes = 0;
  readonly #aheadBytesMax: number;

  /** `entries` follow `base` and are persisted; base <= applied <= commit <= last. */
  constructor(
    base: EntryId,
    entries: readonly Entry[],
    { applied, commit }: { applied: LogIndex; commit: LogIndex },
    aheadBytesMax = 0,
  ) {
    this.#aheadBytesMax = aheadBytesMax;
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

  /** The last compacted entry. */
  get base(): EntryId {
    return this.#buffer.base;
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
    return !this.isInstalling && this.#isApplicable(this.#applying + 1);
  }

  /** Whether the entries after `persisted` are below `aheadBytesMax`. */
  get mayRunAhead(): boolean {
    return this.#unpersistedBytes < this.#aheadBytesMax;
  }

  /** Whether more than half of `aheadBytesMax` is used, or a configuration change is unpersisted. */
  get isNearAheadLimit(): boolean {
    if (2 * this.#unpersistedBytes > this.#aheadBytesMax) return true;
    return this.#hasConfChange(this.#firstUnpersisted, this.lastIndex);
  }

  get #firstUnpersisted(): LogIndex {
    return Math.max(this.#persisted, this.#buffer.base.index) + 1;
  }

  #isApplicable(index: LogIndex): boolean {
    if (index > this.#commit) return false;
    if (index <= this.#persisted) return true;
    return this.mayRunAhead && this.#buffer.at(index)?.type === EntryType.EntryNormal;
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
    this.#unpersistedBytes += entryBytes(entry);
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
    const droppedBytes = this.#buffer.truncateFrom(index);
    this.#unappliedBytes -= droppedBytes;
    this.#unpersistedBytes = Math.max(0, this.#unpersistedBytes - droppedBytes);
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
    assert(base.index > this.#commit, 'a snapshot must be newer than the commit index');
    assert(!this.isInstalling, 'only one snapshot may be installed at a time');
    this.#buffer = new EntryBuffer(base);
    this.#unappliedBytes = 0;
    this.#unpersistedBytes = 0;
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
    const first = this.#firstUnpersisted;
    for (const write of done) this.#persisted = Math.max(this.#persisted, write.index);
    for (let index = first; index <= this.#persisted; index++)
      this.#unpersistedBytes -= entryBytes(this.#buffer.at(index) as Entry);
  }

  /** Takes committed entries to apply, at most `bytesMax` but at least one. */
  takeApplicable(bytesMax: number): Entry[] {
    if (!this.hasApplicable) return [];
    const from = this.#applying + 1;
    const endMax = this.#buffer.sliceEnd(from, this.#commit + 1, bytesMax);
    let end = from + 1;
    while (end < endMax && this.#isApplicable(end)) end++;
    this.#applying = end - 1;
    return this.#buffer.slice(from, end);
  }

  /** Records that the state machine has applied everything up to `index`. */
  appliedTo(index: LogIndex): void {
    if (this.isInstalling) {
      this.#snapshotInstalled(index);
      return;
    }
    assert(index >= this.#applied, 'the applied index must not decrease');
    assert(index <= this.#applying, 'an applied entry must have been returned in a Ready');
    while (this.#applied < index) {
      this.#unappliedBytes -= entryBytes(this.#buffer.at(++this.#applied) as Entry);
    }
  }

  #snapshotInstalled(index: LogIndex): void {
    assert(
      index === this.#buffer.base.index,
      'a pending snapshot must be installed before entries are applied',
    );
    assert(index <= this.#persisted, 'a snapshot must be persisted before it is installed');
    this.#applying = index;
    this.#applied = index;
  }

  /** Whether an entry after `applied` and up to `commit` changes the configuration. */
  get hasUnappliedConfChange(): boolean {
    return this.#hasConfChange(this.#applied + 1, this.#commit);
  }

  /** Whether {@link takeApplicable} has a configuration change to return. */
  get hasApplicableConfChange(): boolean {
    return this.#hasConfChange(this.#applying + 1, Math.min(this.#commit, this.#persisted));
  }

  #hasConfChange(first: LogIndex, last: LogIndex): boolean {
    for (let index = first; index <= last; index++) {
      if (this.#buffer.at(index)?.type !== EntryType.EntryNormal) return true;
    }
    return false;
  }

  /** Discards the persisted entries up to and including `index`, which must be applied. */
  compactTo(index: LogIndex): void {
    if (index <= this.#buffer.base.index) return;
    assert(index <= this.#applied, 'only applied entries may be compacted');
    this.#buffer.compactTo(Math.min(index, this.#persisted));
  }

  checkInvariants(): void {
    this.#buffer.checkInvariants();
    assert(this.#applied <= this.#applying, 'applied <= applying');
    assert(this.#applying <= this.#commit, 'applying <= commit');
    assert(
      !this.#hasConfChange(this.#firstUnpersisted, this.#applying),
      'a configuration change must be persisted before it is applied',
    );
    const unpersisted = this.#buffer.slice(this.#firstUnpersisted, this.lastIndex + 1);
    assert(
      this.#unpersistedBytes === totalBytes(unpersisted),
      'unpersistedBytes must match the unpersisted entries',
    );
    assert(this.#persisted <= this.#handedOut, 'persisted <= handedOut');
    assert(this.#handedOut <= this.lastIndex, 'handedOut <= last');
    assert(this.#commit <= this.lastIndex, 'commit <= last');
    const applied = Math.max(this.#applied, this.#buffer.base.index);
    const unapplied = this.#buffer.slice(applied + 1, this.lastIndex + 1);
    assert(
      this.#unappliedBytes === totalBytes(unapplied),
      'unappliedBytes must match the unapplied entries',
    );
    let number = 0;
    for (const write of this.#inflightWrites) {
      assert(write.number > number, 'the writes in flight must be in Ready order');
      assert(
        write.index <= this.#handedOut,
        'a write must cover only entries that were returned in a Ready',
      );
      number = write.number;
    }
  }
}
