import { assert } from '../../base/assert.ts';
import { latin1 } from '../../base/bytes.ts';
import type { Revision } from '../../base/ids.ts';
import type { Spool } from '../../base/spool.ts';
import { KeyValue } from '../../pb/index.ts';
import { storedKey } from '../backend/stored-key.ts';
import { type History, type HistoryRow, LONG_REVISION_ROWS } from '../ports.ts';
import { PASS_REVISIONS_MAX } from './catch-up-queue.ts';
import { EventBatches, STEP_EVENTS_MAX } from './event-batches.ts';
import { WatchEvent } from './watch-event.ts';
import type { Watcher } from './watcher.ts';
import type { WatcherGroups } from './watcher-groups.ts';
import { WatcherIndex, type WatcherSet } from './watcher-index.ts';

/**
 * Bytes of events that one pass collects, with their `prev_kv`, counted for each watcher that gets them and
 * exceeded by no more than the last revision; the stretch that is left is for the next pass.
 */
export const PASS_BYTES_MAX: number = 8 * 1024 * 1024;
/** The same while the client buffers are full: watchers go on, and a stalled one holds little. */
export const SMALL_PASS_BYTES_MAX: number = 256 * 1024;
/** Distinct revisions in a response, as in etcd: clients count on messages of a moderate size. */
export const RESPONSE_REVISIONS_MAX = 1000;
/**
 * Bytes of values that one read asks history for; a pass over small values needs no second read.
 */
const READ_BYTES_MAX = 2 * 1024 * 1024;

/** Values for `prev_kv` that a pass looks up at first. */
const LOOKUPS_FIRST = 8;

/** An event whose `prev_kv` is wanted, and its key. */
interface Lookup {
  readonly event: WatchEvent;
  readonly key: Uint8Array;
}

/** The events of consecutive rows, up to the row at `end`, with the text of their keys. */
interface Group {
  readonly events: { readonly text: string; readonly event: WatchEvent }[];
  readonly lookups: Lookup[];
  end: number;
}

/** Work that yields what it has to wait for. Unlike an async function, it may end in its turn. */
type Waits = Generator<Promise<void>, void, undefined>;

/**
 * One pass of the catch-up: reads a stretch of history once, for all the watchers that need it,
 * gives each its events in one response, and places it where it belongs then.
 *
 * As long as history answers at once, the pass runs to its end without giving up the turn. So a
 * watcher whose remaining events are in memory joins the synced ones at exactly the current
 * revision, however fast new ones arrive. Only a pass that meets a long revision runs in slices.
 *
 * The store may be replaced meanwhile: each read is of the one that is there when it begins.
 */
export class CatchUpPass {
  readonly #groups: WatcherGroups;
  readonly #history: () => History;
  readonly #readers = new Map<Watcher, WatcherSet>();
  readonly #index: WatcherIndex = new WatcherIndex();
  readonly #batches: EventBatches = new EventBatches(this.#index);
  readonly #bytesMax: number;
  readonly #spool: Spool | undefined;
  #lookupsMax = LOOKUPS_FIRST;
  /** The stretch collected so far is [start, end). */
  #start: Revision = Number.MAX_SAFE_INTEGER;
  #end: Revision = 0;
  /** Above 0 if the revision `#end` is collected up to this sub-revision. */
  #endSub = 0;
  #bytes = 0;
  /** Bytes of the events, each counted once. */
  #heldBytes = 0;
  /** Whether the pass has met a revision with too many changes or bytes for one turn. It is the last. */
  #isLong = false;

  constructor(groups: WatcherGroups, history: () => History, bytesMax: number, spool?: Spool) {
    this.#spool = spool;
    this.#bytesMax = bytesMax;
    this.#groups = groups;
    this.#history = history;
  }

  /** Runs the pass. Rejects with what history rejects with; the watchers are queued again then. */
  async run(): Promise<void> {
    this.#begin();
    try {
      while (this.#wantsMore()) {
        const to = this.#readEnd();
        const rows = this.#history().changes(this.#end, to, this.#readBytesMax, this.#endSub);
        for (const wait of this.#collect(rows instanceof Promise ? await rows : rows, to))
          await wait;
      }
      if (this.#isLong) for (const wait of this.#encode()) await wait;
    } catch (error) {
      for (const reader of this.#readers.keys())
        if (reader.state === 'reading') this.#groups.place(reader);
      throw error;
    }
    this.#groups.round(() => this.#deliver());
  }

  #begin(): void {
    for (const watcher of this.#groups.takeForReading()) {
      if (!this.#canServe(watcher)) continue;
      this.#readers.set(watcher, this.#index.add(watcher));
      this.#start = Math.min(this.#start, watcher.next);
    }
    this.#end = this.#start;
  }

  /** Whether there is something to read for the watcher now. If not, it has been seen to. */
  #canServe(watcher: Watcher): boolean {
    if (watcher.outlet.isFull) {
      this.#groups.place(watcher);
      return false;
    }
    const { compactRevision } = this.#history();
    if (watcher.next >= compactRevision) return true;
    this.#groups.retire(watcher, 'compacted');
    watcher.outlet.deliverCompacted(watcher, compactRevision);
    return false;
  }

  #wantsMore(): boolean {
    if (this.#endSub > 0 && this.#end >= this.#history().compactRevision) return true;
    this.#endSub = 0;
    // Revisions that were compacted meanwhile are not read: watchers that needed them will be told.
    this.#end = Math.max(this.#end, this.#history().compactRevision);
    return (
      this.#readers.size > 0 &&
      this.#end <= this.#groups.revision &&
      this.#end < this.#start + PASS_REVISIONS_MAX &&
      !this.#isFull
    );
  }

  get #isFull(): boolean {
    const hasMostRevisions = this.#batches.revisionsMost >= RESPONSE_REVISIONS_MAX;
    return this.#isLong || this.#bytes >= this.#bytesMax || hasMostRevisions;
  }

  /**
   * Last revision of the next read. The first read goes no further than one response does: a
   * watcher of every key takes no more than that.
   */
  #readEnd(): Revision {
    if (this.#endSub > 0) return this.#end;
    const isFirst = this.#end === this.#start;
    const revisions = isFirst ? RESPONSE_REVISIONS_MAX : PASS_REVISIONS_MAX;
    return Math.min(this.#groups.revision, this.#start + revisions - 1);
  }

  get #readBytesMax(): number {
    return Math.min(READ_BYTES_MAX, this.#bytesMax);
  }

  /** Takes what was read up to `to`. A long revision is taken by itself, part by part. */
  *#collect(rows: readonly HistoryRow[], to: Revision): Waits {
    let last = this.#end;
    let bytes = 0;
    for (const row of rows) {
      assert(row.main >= last, 'watch: history is out of order');
      last = row.main;
      bytes += row.kv.length;
    }
    if (rows.at(-LONG_REVISION_ROWS)?.main !== last) {
      this.#endSub = 0;
      // History was cut after the last row if it brought so much.
      yield* this.#take(rows, bytes < this.#readBytesMax ? to + 1 : last + 1);
    } else if (rows.length > LONG_REVISION_ROWS) {
      yield* this.#take(rows.slice(0, -LONG_REVISION_ROWS), last);
    } else {
      this.#isLong = true;
      this.#end = last;
      this.#endSub = (rows.at(-1) as HistoryRow).sub + 1;
      yield* this.#take(rows, last);
    }
  }

  /** Takes the revisions of `rows` until the pass is full. If it takes all, it continues at `end`. */
  *#take(rows: readonly HistoryRow[], end: Revision): Waits {
    let added = this.#end;
    for (let at = 0; at < rows.length; ) {
      if (this.#isLong) yield this.#history().yieldTurn();
      const group = this.#groupAt(rows, at);
      at = group.end;
      yield* this.#lookUp(group.lookups);
      for (const { text, event } of group.events) {
        if (event.revision > added && this.#isFull) {
          this.#end = event.revision;
          return;
        }
        added = event.revision;
        this.#heldBytes += event.bytes;
        this.#bytes += event.bytes * this.#batches.add(text, event);
      }
      this.#isLong ||= this.#heldBytes > 2 * this.#bytesMax;
      if (this.#isLong) yield* this.#encode();
    }
    this.#end = end;
  }

  #groupAt(rows: readonly HistoryRow[], start: number): Group {
    const group: Group = { events: [], lookups: [], end: start };
    const end = Math.min(rows.length, start + STEP_EVENTS_MAX);
    while (group.end < end && group.lookups.length < this.#lookupsMax) {
      const row = rows[group.end++] as HistoryRow;
      const key = storedKey(row.kv);
      const text = latin1(key);
      const interest = this.#index.interest(text);
      if (interest === 'none') continue;
      const event = WatchEvent.fromHistory(row, key);
      group.events.push({ text, event });
      if (interest !== 'event-with-prev') continue;
      if (KeyValue.decode(row.kv).createRevision !== row.main) group.lookups.push({ event, key });
    }
    return group;
  }

  /** Supplies `prev_kv`. The groups grow while their values stay small, as no length is known. */
  *#lookUp(lookups: readonly Lookup[]): Waits {
    if (lookups.length === 0) return;
    const supply = (values: readonly (Uint8Array | undefined)[]): void => {
      assert(values.length === lookups.length, 'watch: a former value for each that is wanted');
      for (const [i, { event }] of lookups.entries()) event.supplyPrevKv(values[i]);
      const bytes = values.reduce((sum, value) => sum + (value?.length ?? 0), 0);
      const mayGrow = lookups.length === this.#lookupsMax && 2 * bytes < this.#readBytesMax;
      if (mayGrow) this.#lookupsMax *= 2;
    };
    const values = this.#history().valuesAt(
      lookups.map(({ event, key }) => ({ key, revision: event.revision - 1 })),
    );
    if (values instanceof Promise) yield values.then(supply);
    else supply(values);
  }

  /** Encodes the events of a long pass so far, so that neither they nor the delivery take much. */
  *#encode(): Waits {
    for (const _ of this.#batches.encode(this.#spool)) yield this.#history().yieldTurn();
    const written = this.#spool?.written;
    if (written !== undefined) yield written;
  }

  /**
   * Gives all readers their events. A stream that fills up meanwhile gets the rest, too: it would
   * have to be read again. Not so when the last revision has brought much more than a pass should,
   * and each stream would hold it in memory several times.
   */
  #deliver(): void {
    // Time may have passed: a watcher may be cancelled, its stream full, its history compacted.
    for (const watcher of this.#readers.keys()) {
      if (watcher.state !== 'reading' || !this.#canServe(watcher)) this.#readers.delete(watcher);
    }
    const fillsUp =
      this.#spool?.freesMemory === true ||
      this.#bytes < 2 * Math.max(this.#bytesMax, this.#heldBytes);
    for (const [watcher, watcherSet] of this.#readers) {
      if (fillsUp || !watcher.outlet.isFull) this.#deliverTo(watcher, watcherSet);
      this.#groups.place(watcher);
    }
  }

  #deliverTo(watcher: Watcher, watcherSet: WatcherSet): void {
    const { encoded, byWatcherSet } = this.#batches;
    const due = encoded?.get(watcher) ?? byWatcherSet.get(watcherSet)?.dueTo(watcher);
    if (due !== undefined && due.count > 0)
      watcher.outlet.deliver(watcher, this.#groups.revision, due);
    watcher.next = Math.max(watcher.next, this.#end);
  }
}
