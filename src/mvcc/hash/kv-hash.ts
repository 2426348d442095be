/**
 * etcd's hash of bucket `key` at one revision: which rows are included, and their CRC.
 *
 * Members must agree on it regardless of their compaction progress. A row at or below the compact
 * revision is therefore included only if a compaction at the hashed revision would keep it. As in
 * etcd, if that compaction would keep nothing, all existing rows are included. A tombstone at
 * exactly the compact revision is never included, because etcd before 3.5.16 removes it.
 */
import { assert } from '../../base/assert.ts';
import { crc32c, RunningCrc32c } from '../../base/crc32c.ts';
import type { Revision } from '../../base/ids.ts';
import { utf8Bytes } from '../../base/utf8.ts';
import type { RevisionKey } from '../backend/revision-key.ts';

/** The rows that a hash covers: those up to `revision`, in a store with this compact revision. */
export interface HashSpan {
  /** -1 if the store was never compacted. */
  readonly compactRevision: Revision;
  readonly revision: Revision;
}

/** One row of bucket `key`. */
export interface KeyRow extends RevisionKey {
  /** The encoded revision. */
  readonly rowKey: Uint8Array;
  /** Encoded KeyValue. */
  readonly value: Uint8Array;
}

/** The CRC of the keys and values of consecutive rows, and their total length. */
export interface RowsSum {
  crc: number;
  bytes: number;
}

/** CRC of the bucket's name, with which every hash begins. */
const SEED = crc32c(utf8Bytes('key'));

export class KvHash {
  readonly #span: HashSpan;
  readonly #crc = new RunningCrc32c(SEED);
  /**
   * The CRC that includes every row below the compact revision. It is the hash if no row is kept,
   * and becomes undefined at the first kept row.
   */
  #crcOfAll: RunningCrc32c | undefined;

  constructor(span: HashSpan) {
    this.#span = span;
    // Without a compaction, the two CRCs are equal.
    this.#crcOfAll = span.compactRevision < 0 ? undefined : new RunningCrc32c(SEED);
  }

  /**
   * Call for each row up to the revision, in order. `isKept` returns whether a compaction at the
   * revision would keep the row, and is called only if that affects the hash.
   */
  add(row: KeyRow, isKept: () => boolean): void {
    const { compactRevision, revision } = this.#span;
    assert(row.main <= revision, "a hashed row must not be newer than the hash's revision");
    const isAtOrBelowCompactRev = row.main <= compactRevision;
    const kept = (isAtOrBelowCompactRev || this.#crcOfAll !== undefined) && isKept();
    if (kept) this.#crcOfAll = undefined;
    if (row.tombstone && row.main === compactRevision) return;
    if (this.#crcOfAll !== undefined) addRow(this.#crcOfAll, row);
    if (kept || !isAtOrBelowCompactRev) addRow(this.#crc, row);
  }

  /**
   * The same as {@link add} for each of these rows, of which all are kept and none is a tombstone.
   * Once the hash {@link isComparable}, any rows above the compact revision qualify.
   */
  addLive({ crc, bytes }: RowsSum): void {
    this.#crcOfAll = undefined;
    this.#crc.combine(crc, bytes);
  }

  /**
   * Whether members with the same history must have the same hash. False while all rows below the
   * compact revision are included, because members remove those at different times.
   */
  get isComparable(): boolean {
    return this.#span.compactRevision < 0 || this.#crcOfAll === undefined;
  }

  /** The hash of the rows so far: 32 bits, unsigned. */
  get value(): number {
    return (this.#crcOfAll ?? this.#crc).digest();
  }
}

function addRow(crc: RunningCrc32c, { rowKey, value }: KeyRow): void {
  crc.add(rowKey);
  crc.add(value);
}
