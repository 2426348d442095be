/**
 * The committed entries that the WAL of a running member still holds, for followers that need
 * entries which are no longer in memory.
 *
 * Segments also hold entries that a later term has overwritten, and entries from before a leader's
 * snapshot, which may never have been committed. So a scan first replays the records up to an
 * _anchor_, an entry that is known to be committed. By Log Matching (Raft §5.3), the contiguous log
 * that ends with the anchor is committed too. The scan keeps only terms and file positions.
 *
 * `--force-new-cluster` breaks Log Matching: the entries that it writes can have the index and term
 * of those that it discards. So a record is identified by its position, and an anchor counts only
 * once the scan has passed every forced start that could have replaced it.
 */
import { assert, defined } from '../base/assert.ts';
import type { LogIndex, Term } from '../base/ids.ts';
import { Entry, HardState, WalSnapshot } from '../pb/index.ts';
import { decodeRecord, recordError, type SnapshotId } from './log-contents.ts';
import { RecordType } from './record.ts';
import { type BlockSource, type RecordPosition, SegmentBlock } from './segment-blocks.ts';
import { parseSegmentName, type SegmentName, segmentAt } from './segment-name.ts';
import type { LogRecord } from './segment-reader.ts';
import { WalError } from './wal-error.ts';

export interface StoredLogSource extends BlockSource {
  /**
   * The commit index in the WAL when this member started, after any `--force-new-cluster`. Only the
   * records before the one that holds it can have been discarded by that flag.
   */
  readonly startCommit: LogIndex;
}

export interface ScanLimits {
  /** The entries after this index are wanted. */
  readonly after: LogIndex;
  /** Called with each of them, also with overwritten ones. False abandons the scan. */
  readonly fits: (entry: Entry) => boolean;
  /** Called before each read. The scan is abandoned if it returns false. */
  readonly shouldContinue: () => boolean;
}

/** The entries from `index` on, up to the next mark's, have this property. */
interface Mark<T> {
  readonly index: LogIndex;
  readonly value: T;
}

interface RecordPlace {
  readonly position: RecordPosition;
  /** Whether no earlier record of this read was an entry. */
  readonly isNewBlock: boolean;
}

export class StoredLog {
  readonly #source: StoredLogSource;
  readonly #terms: Mark<Term>[] = [];
  /** Where to read each entry: from there to the next mark, no entry is overwritten. */
  readonly #blocks: Mark<RecordPosition>[] = [];
  /** The last entry that was replayed. */
  #replayedIndex: LogIndex = 0;
  #state: HardState = HardState.create();
  #snapshot: SnapshotId | undefined;
  #anchorIndex: LogIndex = 0;
  /** Where the next scan continues. */
  #position: RecordPosition | undefined;

  constructor(source: StoredLogSource) {
    this.#source = source;
  }

  /** The anchor of the last successful scan. */
  get lastIndex(): LogIndex {
    return this.#anchorIndex;
  }

  /** Undefined unless the committed entry `index` is known to be stored. */
  term(index: LogIndex): Term | undefined {
    return index > this.#anchorIndex ? undefined : valueAt(this.#terms, index);
  }

  /** The last index up to `index` whose term is at most `term`, or is not known. */
  findConflictByTerm(index: LogIndex, term: Term): LogIndex {
    const higher = this.#terms.find(({ value }) => value > term);
    return higher === undefined || index > this.#anchorIndex
      ? index
      : Math.min(index, higher.index - 1);
  }

  /**
   * Replays the WAL up to `anchor`, which must be committed and synced. A later call continues from
   * there. Resolves to false if it was abandoned. Rejects with FileError or WalError. In both
   * cases, this object must not be used again.
   */
  async scanTo(anchor: SnapshotId, limits: ScanLimits): Promise<boolean> {
    assert(anchor.index > this.#anchorIndex, "a scan's anchor must be after the previous anchor");
    let position = this.#position ?? (await this.#startFor(limits.after));
    while (!this.#hasReached(anchor)) {
      if (!limits.shouldContinue()) return false;
      const block = await SegmentBlock.read(this.#source, position);
      // What follows the anchor may be half written.
      for (let isNewBlock = true; !this.#hasReached(anchor);) {
        const at = { position: block.position, isNewBlock };
        const record = block.next();
        if (record === undefined) break;
        const entry = this.#replay(record, at);
        if (entry === undefined) continue;
        isNewBlock = false;
        const isWanted = entry.index > limits.after && entry.index <= anchor.index;
        if (isWanted && !limits.fits(entry)) return false;
      }
      position = block.isAtEnd ? await this.#startAfter(block.position) : block.position;
    }
    this.#position = position;
    this.#anchorIndex = anchor.index;
    return true;
  }

  /**
   * Some of the committed entries from `index` on, at least one. {@link term} must know `index`.
   * Rejects with FileError or WalError.
   */
  async read(index: LogIndex): Promise<Entry[]> {
    assert(this.term(index) !== undefined, 'the entry to read must be in the scanned log');
    const position = defined(valueAt(this.#blocks, index), 'each entry must be in a block');
    const next = this.#blocks.find((mark) => mark.index > index)?.index ?? Infinity;
    const end = Math.min(next, this.#anchorIndex + 1);
    const block = await SegmentBlock.read(this.#source, position);
    const entries: Entry[] = [];
    while (index + entries.length < end) {
      const record = block.next();
      if (record === undefined) throw new WalError('WAL_GAP', `wal: entry ${index} has vanished`);
      if (record.type !== RecordType.entry) continue;
      const entry = decodeRecord(Entry, record);
      if (entry.index === index + entries.length) entries.push(entry);
    }
    return entries;
  }

  #hasReached({ index, term }: SnapshotId): boolean {
    if (this.#state.commit < Math.min(index, this.#source.startCommit)) return false;
    if (this.#snapshot?.index === index && this.#snapshot.term === term) return true;
    return index <= this.#replayedIndex && valueAt(this.#terms, index) === term;
  }

  /** Returns the entry, if the record is one. Checksums do not cover the type. */
  #replay(record: LogRecord, at: RecordPlace): Entry | undefined {
    switch (record.type) {
      case RecordType.entry:
        return this.#addEntry(record, at);
      case RecordType.snapshot: {
        const snapshot = decodeRecord(WalSnapshot, record);
        const term = valueAt(this.#terms, snapshot.index);
        const conflicts = term !== undefined && term !== snapshot.term;
        if (conflicts && snapshot.index <= this.#replayedIndex) this.#discardFrom(0);
        if (snapshot.index > this.#replayedIndex) this.#discardFrom(0);
        this.#snapshot = snapshot;
        return undefined;
      }
      case RecordType.state: {
        const state = decodeRecord(HardState, record);
        if (state.term < this.#state.term)
          throw recordError('WAL_CORRUPT', 'wal: term decreases', record);
        this.#state = state;
        return undefined;
      }
      case RecordType.crc:
      case RecordType.metadata:
        return undefined;
      default:
        throw recordError('WAL_UNKNOWN_RECORD', `unexpected block type ${record.type}`, record);
    }
  }

  #addEntry(record: LogRecord, { position, isNewBlock }: RecordPlace): Entry {
    const entry = decodeRecord(Entry, record);
    const { index, term } = entry;
    if (index <= this.#replayedIndex) this.#discardFrom(index);
    else if (index > this.#replayedIndex + 1) this.#discardFrom(0);
    const previous = this.#terms.at(-1)?.value ?? 1;
    if (term < previous)
      throw recordError('WAL_CORRUPT', `wal: term decreases at entry ${index}`, record);
    if (term > previous || this.#terms.length === 0) this.#terms.push({ index, value: term });
    const isOverwrite = index <= this.#replayedIndex;
    if (isNewBlock || isOverwrite || this.#blocks.length === 0)
      this.#blocks.push({ index, value: position });
    this.#replayedIndex = index;
    return entry;
  }

  #discardFrom(index: LogIndex): void {
    for (const marks of [this.#terms, this.#blocks])
      marks.length = marks.findLastIndex((mark) => mark.index < index) + 1;
  }

  async #startFor(index: LogIndex): Promise<RecordPosition> {
    const segments = await this.#segments();
    const segment = segments[segmentAt(segments, index)] as SegmentName;
    return { segment, offset: 0, crc: undefined };
  }

  async #startAfter({ segment: previous, crc }: RecordPosition): Promise<RecordPosition> {
    const segments = await this.#segments();
    const segment = segments.find(({ sequence }) => sequence === previous.sequence + 1);
    if (segment !== undefined) return { segment, offset: 0, crc };
    throw new WalError('WAL_NO_SEGMENT', `wal: no segment follows number ${previous.sequence}`);
  }

  async #segments(): Promise<SegmentName[]> {
    const names = await this.#source.files.list(this.#source.directory);
    return names.sort().flatMap((name) => parseSegmentName(name) ?? []);
  }
}

function valueAt<T>(marks: readonly Mark<T>[], index: LogIndex): T | undefined {
  return marks.findLast((mark) => mark.index <= index)?.value;
}
