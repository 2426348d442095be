import { ByteArena } from '../base/byte-arena.ts';
import { equalBytes } from '../base/bytes.ts';
import type { LogIndex, Term } from '../base/ids.ts';
import { Entry, EntryType, HardState, WalSnapshot, WireError } from '../pb/index.ts';
import { RecordType } from './record.ts';
import type { LogRecord } from './segment-reader.ts';
import { WalError, type WalErrorCode } from './wal-error.ts';

/** Index and term of the last entry that a snapshot includes; {0, 0} before the first snapshot. */
export interface SnapshotId {
  readonly index: LogIndex;
  readonly term: Term;
}

/**
 * Replays WAL records from a snapshot (`start`) to recover the metadata, the last hard state and
 * the entries that were not overwritten, like etcd's `ReadAll`.
 *
 * Checksums do not cover a record's type, and the writer may have had a bug, so each record is also
 * checked against what raft could have written after the previous records. Methods throw WalError.
 */
export class LogContents {
  readonly #start: SnapshotId;
  #metadata: Uint8Array | undefined;
  #hardState: HardState = HardState.create();
  /** Indexes start + 1, start + 2, … without a gap. */
  readonly #entries: Entry[] = [];
  readonly #arena = new ByteArena();
  /** Index of the last entry or snapshot written. */
  #lastIndex: LogIndex;
  #hasStartSnapshot = false;
  /** Term of the entry at `start.index`; undefined unless that entry has been read. */
  #startEntryTerm: Term | undefined;
  /**
   * A snapshot from a leader that conflicts with the entries read so far. It replaces them once the
   * commit index reaches it.
   */
  #conflictingSnapshot: SnapshotId | undefined;

  /** `lastIndex` is the index of the last entry before the first segment that will be read. */
  constructor(start: SnapshotId, lastIndex: LogIndex) {
    this.#start = start;
    this.#lastIndex = Math.max(start.index, lastIndex);
  }

  get hardState(): HardState {
    return this.#hardState;
  }

  get entries(): Entry[] {
    return this.#entries;
  }

  get lastIndex(): LogIndex {
    return this.#lastIndex;
  }

  get metadata(): Uint8Array {
    if (this.#metadata !== undefined) return this.#metadata;
    throw new WalError('WAL_CORRUPT', 'wal: no metadata record');
  }

  add(record: LogRecord): void {
    switch (record.type) {
      case RecordType.crc:
        return;
      case RecordType.metadata:
        this.#addMetadata(record);
        return;
      case RecordType.entry:
        this.#addEntry(decodeRecord(Entry, record), record);
        return;
      case RecordType.state:
        this.#addHardState(decodeRecord(HardState, record), record);
        return;
      case RecordType.snapshot:
        this.#addSnapshot(decodeRecord(WalSnapshot, record), record);
        return;
      default:
        throw recordError('WAL_UNKNOWN_RECORD', `unexpected block type ${record.type}`, record);
    }
  }

  /**
   * Call after the last record. Throws if the record of the `start` snapshot or a committed entry
   * is missing.
   */
  finish(): void {
    if (!this.#hasStartSnapshot)
      throw new WalError('WAL_SNAPSHOT_NOT_FOUND', 'wal: snapshot not found');
    const last = this.#start.index + this.#entries.length;
    if (this.#hardState.commit <= last) return;
    throw new WalError(
      'WAL_GAP',
      `wal: committed up to ${this.#hardState.commit}, but entries end at ${last}`,
    );
  }

  #addMetadata(record: LogRecord): void {
    this.#metadata ??= record.data.slice();
    if (equalBytes(this.#metadata, record.data)) return;
    throw recordError('WAL_METADATA_CONFLICT', 'wal: conflicting metadata found', record);
  }

  #addEntry(entry: Entry, record: LogRecord): void {
    const { index, term } = entry;
    if (!isCounter(index) || !isCounter(term) || !isEntryType(entry.type)) {
      throw recordError(
        'WAL_CORRUPT',
        `wal: invalid entry [Index: ${index}, Term: ${term}]`,
        record,
      );
    }
    this.#lastIndex = index;
    if (index <= this.#start.index) {
      // Overwriting an entry also discards all entries after it.
      this.#entries.length = 0;
      this.#startEntryTerm = index === this.#start.index ? term : undefined;
      return;
    }
    const position = index - this.#start.index - 1;
    if (position > this.#entries.length) {
      const { index: startIndex, term: startTerm } = this.#start;
      const text =
        `wal: slice bounds out of range, snapshot[Index: ${startIndex}, Term: ${startTerm}], ` +
        `current entry[Index: ${index}, Term: ${term}], len(ents): ${this.#entries.length}`;
      throw recordError('WAL_GAP', text, record);
    }
    const replaced = this.#entries[position];
    if (replaced !== undefined && index <= this.#hardState.commit && replaced.term !== term) {
      throw recordError(
        'WAL_CORRUPT',
        `wal: committed entry ${index} is overwritten by an entry of another term`,
        record,
      );
    }
    const previous = this.#entries[position - 1];
    if (previous !== undefined && previous.term > term) {
      throw recordError('WAL_CORRUPT', `wal: term decreases at entry ${index}, to ${term}`, record);
    }
    this.#entries.length = position;
    // The decoded entry references its input, so copy it out of the reused read buffer.
    entry.data &&= this.#arena.copy(entry.data);
    this.#entries.push(entry);
  }

  #addHardState(next: HardState, record: LogRecord): void {
    const { term, commit } = this.#hardState;
    if (next.term < term || next.commit < commit || next.commit > this.#lastIndex) {
      const [from, to] = [`${term}/${commit}`, `${next.term}/${next.commit}`];
      const text = `wal: invalid hard state: term/commit changes from ${from} to ${to} at entry ${this.#lastIndex}`;
      throw recordError('WAL_CORRUPT', text, record);
    }
    this.#hardState = next;
    const conflicting = this.#conflictingSnapshot;
    if (conflicting === undefined || next.commit < conflicting.index) return;
    if (this.#termAt(conflicting.index) !== conflicting.term) throw snapshotMismatch(record);
    this.#conflictingSnapshot = undefined;
  }

  /**
   * A snapshot that this member took always matches its entries. A snapshot from a leader may
   * conflict with them, and replaces them once the commit index reaches it.
   */
  #addSnapshot(snapshot: SnapshotId, record: LogRecord): void {
    this.#lastIndex = Math.max(this.#lastIndex, snapshot.index);
    if (snapshot.index === this.#start.index) {
      this.#hasStartSnapshot = true;
      if (snapshot.term !== this.#start.term) throw snapshotMismatch(record);
      if (!this.#entriesContinueStart(snapshot)) this.#entries.length = 0;
      return;
    }
    const term = this.#termAt(snapshot.index);
    if (term === undefined || term === snapshot.term) return;
    if (snapshot.index <= this.#hardState.commit) throw snapshotMismatch(record);
    this.#conflictingSnapshot = snapshot;
  }

  /**
   * Whether the entries read so far are a valid continuation of the `start` snapshot. If the WAL
   * lacks the snapshot's last entry, they are valid if the snapshot was already committed when it
   * was recorded: `etcdutl backup` writes the snapshot record after all entries.
   */
  #entriesContinueStart({ index, term }: SnapshotId): boolean {
    if (this.#startEntryTerm !== undefined) return this.#startEntryTerm === term;
    return this.#hardState.commit >= index;
  }

  #termAt(index: LogIndex): Term | undefined {
    return this.#entries[index - this.#start.index - 1]?.term;
  }
}

/** Decoding saturates at MAX_SAFE_INTEGER, so that value means an overflow. */
function isCounter(value: number): boolean {
  return value >= 1 && value < Number.MAX_SAFE_INTEGER;
}

function isEntryType(type: number): boolean {
  return type >= EntryType.EntryNormal && type <= EntryType.EntryConfChangeV2;
}

/** Decodes a record's data. Throws WAL_CORRUPT, with the record's location, if that fails. */
export function decodeRecord<T>(
  codec: { decode(bytes: Uint8Array): T },
  record: LogRecord,
  bytes: Uint8Array = record.data,
): T {
  try {
    return codec.decode(bytes);
  } catch (cause) {
    if (!(cause instanceof WireError)) throw cause;
    throw new WalError('WAL_CORRUPT', 'wal: record cannot be decoded', { location: record, cause });
  }
}

function snapshotMismatch(record: LogRecord): WalError {
  return recordError('WAL_SNAPSHOT_MISMATCH', 'wal: snapshot mismatch', record);
}

export function recordError(code: WalErrorCode, message: string, location: LogRecord): WalError {
  return new WalError(code, message, { location });
}
