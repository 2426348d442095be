import { assert } from '../../base/assert.ts';
import { latin1 } from '../../base/bytes.ts';
import type { Revision } from '../../base/ids.ts';
import { KeyValue } from '../../pb/index.ts';
import { storedKey } from '../backend/stored-key.ts';
import type { HistoryRow } from '../ports.ts';
import type { EncodedEvents } from './encoded-events.ts';
import type { EventBatch } from './event-batch.ts';
import { EventBatches, STEP_EVENTS_MAX } from './event-batches.ts';
import { WatchEvent } from './watch-event.ts';
import type { Watcher } from './watcher.ts';
import { type WatcherIndex, WatcherSet } from './watcher-index.ts';

/** Maximum distinct revisions in a response, as in etcd. Clients rely on moderate message sizes. */
export const RESPONSE_REVISIONS_MAX = 1000;
/**
 * The limit for a response of several revisions. Most gRPC libraries reject a message above 4 MiB by
 * default. This stays below that in base64 too.
 */
export const RESPONSE_BYTES_MAX = 3_000_000;
/** Counted for each event besides its keys and values: more than its tags, lengths and a header take. */
export const EVENT_ENVELOPE_BYTES = 72;

/** A row of history that at least one reader watches. */
export interface Match {
  readonly row: HistoryRow;
  /** The index of the row among those that were read with it. */
  readonly at: number;
  readonly key: Uint8Array;
  readonly text: string;
  readonly needsPrevKv: boolean;
  /** The number of readers that receive it. */
  readonly readers: number;
}

/** The readers among the unsynced watchers of the same keys. */
class Readers extends WatcherSet {
  /** The next revision of each, ascending. */
  readonly starts: Revision[] = [];

  /** How many of them start at or before `revision`. */
  countAt(revision: Revision): number {
    let low = 0;
    for (let high = this.starts.length; low < high;) {
      const middle = (low + high) >>> 1;
      if ((this.starts[middle] as Revision) <= revision) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}

/**
 * The events that one catch-up pass has collected for its readers. {@link add} is the only way in,
 * and guarantees their order: ascending, each once, and no revision cut off by a limit.
 */
export class PassEvents {
  readonly #unsynced: WatcherIndex;
  readonly #bytesMax: number;
  /** Filled at the first change to the keys of each set. */
  readonly #readersAmong = new Map<WatcherSet, Readers>();
  readonly #setOf = new Map<Watcher, WatcherSet>();
  /** Once its `encode` has been called, it must also follow every later {@link add}. */
  readonly batches: EventBatches = new EventBatches({
    visit: (key, visit) =>
      this.#unsynced.visit(key, (unsynced) => {
        const readers = this.#findReaders(unsynced);
        if (readers.watchers.size > 0) visit(readers);
      }),
  });
  readonly #last = { main: 0, sub: 0 };
  /** The revision of the first event. */
  #first = Number.POSITIVE_INFINITY;
  /**
   * Bytes of the events: each counted once, once for each reader that receives it, and once with its
   * envelope. The last is a bound for any reader's response.
   */
  readonly #bytes = { held: 0, sent: 0, response: 0 };

  constructor(unsynced: WatcherIndex, bytesMax: number) {
    this.#unsynced = unsynced;
    this.#bytesMax = bytesMax;
  }

  /** Whether no further revision fits. */
  get isFull(): boolean {
    return (
      this.#bytes.sent >= this.#bytesMax ||
      this.batches.revisionsMax >= RESPONSE_REVISIONS_MAX ||
      this.#bytes.response >= RESPONSE_BYTES_MAX
    );
  }

  /** The last revision, if it is too large to share a response with others. */
  get tooLarge(): Revision | undefined {
    const isTooLarge = this.#bytes.response > RESPONSE_BYTES_MAX || this.isOversized;
    return isTooLarge ? this.#last.main : undefined;
  }

  /**
   * Leaves `revision` to the next pass, unless this one has no earlier events. Returns whether it
   * did; then nothing more may be added.
   */
  postpone(revision: Revision): boolean {
    if (this.#first >= revision) return false;
    for (const batch of this.batches.byWatcherSet.values()) batch.drop(revision);
    return true;
  }

  /** Whether the last revision exceeds the limit by so much that it must be encoded in slices. */
  get isOversized(): boolean {
    return this.#bytes.held > 2 * this.#bytesMax;
  }

  /** Whether a copy for each reader would exceed both the limit and the events' own size by far. */
  get areCopiesCostly(): boolean {
    return this.#bytes.sent >= 2 * Math.max(this.#bytesMax, this.#bytes.held);
  }

  /** Finds the matches among one step's rows from `start` on. `end` is the first row not examined. */
  match(rows: readonly HistoryRow[], start: number): { matches: Match[]; end: number } {
    const matches: Match[] = [];
    let [revision, readers, prevKvWanted] = [0, 0, 0];
    const count = (unsynced: WatcherSet): void => {
      const found = this.#findReaders(unsynced);
      readers += found.countAt(revision);
      prevKvWanted += found.prevKvWanted;
    };
    const end = Math.min(rows.length, start + STEP_EVENTS_MAX);
    let at = start;
    for (let bytes = 0; at < end && bytes < this.#bytesMax; at++) {
      const row = rows[at] as HistoryRow;
      const key = storedKey(row.kv);
      const text = latin1(key);
      revision = row.main;
      readers = prevKvWanted = 0;
      this.#unsynced.visit(text, count);
      if (readers === 0) continue;
      bytes += readers * row.kv.length;
      const needsPrevKv =
        prevKvWanted > 0 && (row.tombstone || KeyValue.decode(row.kv).createRevision !== row.main);
      matches.push({ row, at, key, text, needsPrevKv, readers });
    }
    return { matches, end: at };
  }

  /** Whether the events of `revision` may be added. A revision that has begun always may. */
  accepts(revision: Revision): boolean {
    return revision === this.#last.main || !this.isFull;
  }

  add({ row, key, text, readers }: Match, prevKv: Uint8Array | undefined): void {
    const last = this.#last;
    const isLater = row.main > last.main || (row.main === last.main && row.sub > last.sub);
    assert(isLater, 'watch: history rows must ascend');
    last.main = row.main;
    last.sub = row.sub;
    const event = WatchEvent.fromHistory(row, key, prevKv);
    this.#first = Math.min(this.#first, row.main);
    this.#bytes.response += event.bytes + EVENT_ENVELOPE_BYTES;
    this.#bytes.held += event.bytes;
    this.#bytes.sent += event.bytes * readers;
    this.batches.add(text, event);
  }

  /** The events that pass the reader's filters, from its next revision on. */
  eventsFor(reader: Watcher): EventBatch | EncodedEvents | undefined {
    const readers = this.#setOf.get(reader);
    if (readers === undefined) return undefined;
    const { encoded, byWatcherSet } = this.batches;
    const events = encoded?.get(reader) ?? byWatcherSet.get(readers)?.filterFor(reader);
    return events?.count === 0 ? undefined : events;
  }

  #findReaders(unsynced: WatcherSet): Readers {
    let readers = this.#readersAmong.get(unsynced);
    if (readers !== undefined) return readers;
    this.#readersAmong.set(unsynced, (readers = new Readers()));
    for (const watcher of unsynced.watchers) {
      if (watcher.state !== 'reading') continue;
      readers.add(watcher);
      readers.starts.push(watcher.next);
      this.#setOf.set(watcher, readers);
    }
    readers.starts.sort((a, b) => a - b);
    return readers;
  }
}
