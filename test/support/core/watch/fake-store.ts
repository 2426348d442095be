import assert from 'node:assert/strict';
import { fromLatin1, latin1 } from '../../../../src/base/bytes.ts';
import type { Revision } from '../../../../src/base/ids.ts';
import type { KeySpan } from '../../../../src/mvcc/key-index.ts';
import {
  type Change,
  type ChangeSink,
  type History,
  type HistoryRow,
  LONG_REVISION_ROWS,
} from '../../../../src/mvcc/ports.ts';
import { KeyValue } from '../../../../src/pb/index.ts';

/** One write of a transaction; a put has a value. */
export interface Write {
  readonly key: string;
  readonly value?: string;
}

interface Row extends HistoryRow {
  readonly key: string;
}

/**
 * A minimal store that drives a watch hub like the real one. Reads of revisions below `memoryFrom`
 * complete only when {@link resolveReads} is called, with the store's content at that time. That is
 * the weakest behaviour that `History` allows.
 */
export class FakeStore implements History {
  currentRevision: Revision = 1;
  compactRevision: Revision = -1;
  /** Reads at or above this revision are synchronous. */
  memoryFrom: Revision = 0;
  /** Thrown by the next reads, when set. */
  failure: Error | undefined;
  /** Rows that `changes` has returned. */
  rowsRead = 0;
  /** Whether `unchangedUntil` is exact. Otherwise it gives up, as for a range of many keys. */
  skips = false;
  #rows: Row[] = [];
  readonly #waiting: (() => void)[] = [];

  /** A copy of this store, with all rows on disk. */
  copy(): FakeStore {
    const copy = new FakeStore();
    copy.currentRevision = this.currentRevision;
    copy.compactRevision = this.compactRevision;
    copy.memoryFrom = this.currentRevision + 1;
    copy.skips = this.skips;
    copy.#rows = [...this.#rows];
    return copy;
  }

  get readsWaiting(): number {
    return this.#waiting.length;
  }

  /** Writes in one transaction and notifies `sink`, as the store does. */
  commit(writes: readonly Write[], sink?: ChangeSink): Revision {
    const main = this.currentRevision + 1;
    const changes: Change[] = [];
    for (const [sub, write] of writes.entries()) {
      const { key } = write;
      const keyBytes = fromLatin1(key);
      const interest = sink?.interest(keyBytes) ?? 'none';
      const previous = this.valueAt(key, main);
      const row = newRow(write, { main, sub }, previous);
      this.#rows.push(row);
      if (interest === 'none') continue;
      changes.push({
        type: row.tombstone ? 'delete' : 'put',
        key: keyBytes,
        kv: row.tombstone
          ? KeyValue.encode(KeyValue.create({ key: keyBytes, modRevision: main }))
          : row.kv,
        prevKv: interest === 'event-with-prev' ? previous : undefined,
      });
    }
    this.currentRevision = main;
    sink?.committed(main, changes);
    return main;
  }

  compact(revision: Revision, sink?: ChangeSink): void {
    this.compactRevision = revision;
    const newest = new Map<string, Row>();
    for (const row of this.#rows) if (row.main <= revision) newest.set(row.key, row);
    this.#rows = this.#rows.filter(
      (row) =>
        row.main > revision ||
        (newest.get(row.key) === row && !(row.tombstone && row.main < revision)),
    );
    sink?.compacted(revision);
  }

  changes(
    from: Revision,
    to: Revision,
    bytesMax: number,
    fromSub = 0,
  ): HistoryRow[] | Promise<HistoryRow[]> {
    assert.ok(from >= this.compactRevision && from <= to && bytesMax > 0);
    return this.#answer(from, () => {
      let bytes = 0;
      let last = to;
      const isWanted = ({ main, sub, kv }: Row): boolean => {
        const firstSub = main === from ? fromSub : 0;
        if (main < from || main > last || sub < firstSub) return false;
        if (sub >= firstSub + LONG_REVISION_ROWS) return false;
        if (sub === firstSub + LONG_REVISION_ROWS - 1) last = main;
        bytes += kv.length;
        if (bytes >= bytesMax) last = main;
        return true;
      };
      const rows = this.#rows.filter(isWanted);
      this.rowsRead += rows.length;
      return rows;
    });
  }

  valuesAt(
    lookups: readonly { key: Uint8Array; revision: Revision }[],
    bytesMax = Infinity,
  ): (Uint8Array | undefined)[] | Promise<(Uint8Array | undefined)[]> {
    const lowest = Math.min(...lookups.map(({ revision }) => revision));
    return this.#answer(lowest, () => {
      let bytes = 0;
      return lookups.flatMap(({ key, revision }) => {
        if (bytes >= bytesMax) return [];
        const value =
          revision < this.compactRevision ? undefined : this.valueAt(latin1(key), revision);
        bytes += value?.length ?? 0;
        return [value];
      });
    });
  }

  unchangedUntil(keys: Uint8Array | KeySpan, from: Revision): Revision {
    if (!this.skips || from < this.compactRevision) return from;
    const has = (key: string): boolean =>
      keys instanceof Uint8Array
        ? key === latin1(keys)
        : key >= latin1(keys.start) && (keys.end === undefined || key < latin1(keys.end));
    const row = this.#rows.find(({ main, key }) => main >= from && has(key));
    return row?.main ?? this.currentRevision + 1;
  }

  yieldTurn(): Promise<void> {
    return new Promise((resolve) => this.#waiting.push(resolve));
  }

  /** Completes the pending reads, and lets their callers run. */
  async resolveReads(): Promise<void> {
    for (const answer of this.#waiting.splice(0)) answer();
    await new Promise((resolve) => setImmediate(resolve));
  }

  valueAt(key: string, revision: Revision): Uint8Array | undefined {
    const row = this.#rows.findLast((found) => found.key === key && found.main <= revision);
    return row === undefined || row.tombstone ? undefined : row.kv;
  }

  #answer<T>(from: Revision, read: () => T): T | Promise<T> {
    const answer = (): T => {
      if (this.failure !== undefined) throw this.failure;
      return read();
    };
    if (from >= this.memoryFrom) return answer();
    return new Promise<void>((resolve) => this.#waiting.push(resolve)).then(answer);
  }
}

function newRow(
  { key, value }: Write,
  { main, sub }: { main: Revision; sub: number },
  previous: Uint8Array | undefined,
): Row {
  const keyBytes = fromLatin1(key);
  if (value === undefined) {
    const kv = KeyValue.encode(KeyValue.create({ key: keyBytes }));
    return { key, main, sub, tombstone: true, kv };
  }
  const before = previous === undefined ? undefined : KeyValue.decode(previous);
  const kv = KeyValue.create({
    key: keyBytes,
    value: fromLatin1(value),
    createRevision: before?.createRevision ?? main,
    modRevision: main,
    version: (before?.version ?? 0) + 1,
  });
  return { key, main, sub, tombstone: false, kv: KeyValue.encode(kv) };
}
