import { retained } from '../base/byte-arena.ts';
import type { Revision } from '../base/ids.ts';
import type { OwnedBytes } from '../base/owned-bytes.ts';
import { type BackendRow, Bucket } from '../base/ports/backend.ts';
import { RevisionGaps } from './backend/revision-gaps.ts';
import { readRevisionKey, revisionKey } from './backend/revision-key.ts';
import { type KeySpan, NO_SLOT, type RevisionPair, type Slot } from './key-index.ts';
import { type HistoryRow, LONG_REVISION_ROWS } from './ports.ts';
import { RowSlice } from './range/row-slice.ts';
import type { RevisionState } from './revision-state.ts';
import type { StorePorts } from './store-ports.ts';
import type { StoredValues } from './stored-values.ts';

/** Rows per backend read. */
const SCAN_ROWS = 256;
/** Keys, and revisions, that {@link HistoryReader.unchangedUntil} examines before it gives up. */
export const SKIP_STEPS_MAX = 128;

export interface ValueLookup {
  readonly key: Uint8Array;
  readonly revision: Revision;
}

export class HistoryReader {
  readonly #ports: StorePorts;
  readonly #values: StoredValues;
  readonly #revisions: RevisionState;

  constructor(ports: StorePorts, values: StoredValues, revisions: RevisionState) {
    this.#ports = ports;
    this.#values = values;
    this.#revisions = revisions;
  }

  /** See `History.changes`. Values from memory are views of bytes that never change. */
  changes(
    from: RevisionPair,
    to: Revision,
    bytesMax: number,
  ): HistoryRow[] | Promise<HistoryRow[]> {
    this.#ports.buffer.noteHistoryRead();
    const collector = new RowCollector(bytesMax);
    if (from.main < this.#ports.buffer.memoryFrom) return this.#fromDisk(from, to, collector);
    return this.#fromMemory(from, to, collector);
  }

  #fromMemory(from: RevisionPair, to: Revision, collector: RowCollector): HistoryRow[] {
    for (let next = from; ;) {
      const part = { fromSub: next.sub, rowsMax: LONG_REVISION_ROWS };
      const rows = this.#ports.buffer.rowsInMemory(next.main, to, part);
      const last = rows[LONG_REVISION_ROWS - 1];
      if (!collector.addAll(rows) || last === undefined) return collector.rows;
      next = { main: last.main, sub: last.sub + 1 };
    }
  }

  /**
   * Reads from disk up to `memoryFrom`, then from memory. Rows may be evicted from memory
   * meanwhile, so `memoryFrom` is checked again after each await.
   */
  async #fromDisk(
    from: RevisionPair,
    to: Revision,
    collector: RowCollector,
  ): Promise<HistoryRow[]> {
    const { buffer } = this.#ports;
    let next = from;
    while (next.main < buffer.memoryFrom) {
      const end = Math.min(to + 1, buffer.memoryFrom);
      if (!(await this.#scan(next, end, collector)) || end > to) return collector.rows;
      next = { main: end, sub: 0 };
    }
    return this.#fromMemory(next, to, collector);
  }

  /**
   * Adds the rows on disk from `from` up to revision `end`, exclusive. False if the limit is hit.
   */
  async #scan(from: RevisionPair, end: Revision, collector: RowCollector): Promise<boolean> {
    // The backend verifies only scans of a whole bucket, and a watcher must not skip lost rows.
    const before = from.sub === 0 ? from.main - 1 : from.main;
    const gaps = new RevisionGaps(Math.max(before, this.#revisions.compact));
    const cursor = this.#ports.backend.scan({
      bucket: Bucket.key,
      from: revisionKey(from.main, from.sub),
      to: revisionKey(end, 0),
    });
    try {
      for (;;) {
        const rows = (await cursor.next(SCAN_ROWS)).map(historyRow);
        if (rows.length === 0) break;
        for (const { main } of rows) gaps.accept(main);
        if (!collector.addAll(rows)) return false;
      }
      gaps.accept(end);
      return true;
    } finally {
      await cursor.close();
    }
  }

  /** See `History.unchangedUntil`. */
  unchangedUntil(keys: Uint8Array | KeySpan, from: Revision): Revision {
    if (from < this.#revisions.compact) return from;
    const { index } = this.#ports;
    let first = this.#revisions.current + 1;
    let steps = 0;
    const visit = (slot: Slot): void => {
      let main = slot === NO_SLOT ? undefined : index.modMain(slot);
      while (main !== undefined && main >= from && ++steps <= SKIP_STEPS_MAX) {
        first = Math.min(first, main);
        main = index.changeAt(slot, main - 1);
      }
    };
    if (keys instanceof Uint8Array) visit(index.find(keys));
    else if (index.walk(keys, SKIP_STEPS_MAX, visit) !== undefined) return from;
    return steps > SKIP_STEPS_MAX ? from : first;
  }

  /** See `History.valuesAt`. */
  valuesAt(
    lookups: readonly ValueLookup[],
    bytesMax: number,
  ): (Uint8Array | undefined)[] | Promise<(Uint8Array | undefined)[]> {
    const { index } = this.#ports;
    const found: (OwnedBytes | undefined)[] = [];
    const slice = new RowSlice({ index, values: this.#values });
    slice.begin(bytesMax);
    for (const { key, revision } of lookups) {
      if (slice.isFull) break;
      const slot = revision < this.#revisions.compact ? NO_SLOT : index.find(key);
      const put = slot === NO_SLOT ? undefined : this.#values.putAt(slot, revision);
      const at = found.push(undefined) - 1;
      if (put !== undefined) slice.read(put, (row) => (found[at] = retained(row)), false);
    }
    if (!slice.isWaiting) return found;
    return this.#values.fetch(slice.misses, slice.settle).then(() => found);
  }
}

/** Collects rows in order, up to the limits of `History.changes`. */
class RowCollector {
  readonly rows: HistoryRow[] = [];
  /** Rows of the last revision. */
  #revisionRows = 0;
  #bytesLeft: number;

  constructor(bytesMax: number) {
    this.#bytesLeft = bytesMax;
  }

  /** Returns false once a limit is reached, so that the caller can stop reading. */
  addAll(rows: readonly HistoryRow[]): boolean {
    for (const row of rows) {
      const isNextRevision = row.main !== this.rows.at(-1)?.main;
      if (this.#revisionRows === LONG_REVISION_ROWS) return false;
      if (this.#bytesLeft <= 0 && isNextRevision) return false;
      this.#revisionRows = isNextRevision ? 1 : this.#revisionRows + 1;
      this.#bytesLeft -= row.kv.length;
      this.rows.push(row);
    }
    return true;
  }
}

function historyRow({ key, value }: BackendRow): HistoryRow {
  // Hot path: an object spread would cost V8 a microsecond per row.
  const { main, sub, tombstone } = readRevisionKey(key);
  return { main, sub, tombstone, kv: value };
}
