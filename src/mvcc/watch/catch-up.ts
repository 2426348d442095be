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
 * Bytes of events, including `prev_kv`, that one pass collects, counted once per receiving watcher.
 * Only the last revision may exceed the limit. Later revisions are left for the next pass.
 */
export const PASS_BYTES_MAX: number = 8 * 1024 * 1024;
/**
 * The limit while the client buffers are full: watchers progress, and a stalled one holds little.
 */
export const SMALL_PASS_BYTES_MAX: number = 256 * 1024;
/** Maximum distinct revisions in a response, as in etcd. Clients rely on moderate message sizes. */
export const RESPONSE_REVISIONS_MAX = 1000;
/** Bytes of values per history read. A pass over small values needs only one read. */
const READ_BYTES_MAX = 2 * 1024 * 1024;

/** Initial number of `prev_kv` lookups per group. */
const LOOKUPS_FIRST = 8;

/** An event whose `prev_kv` is wanted, and its key. */
interface Lookup {
  readonly event: WatchEvent;
  readonly key: Uint8Array;
}

/** The events of consecutive rows before index `end`, with their keys as latin1 strings. */
interface Group {
  readonly events: { readonly text: string; readonly event: WatchEvent }[];
  readonly lookups: Lookup[];
  end: number;
}

/**
 * A generator that yields the promises to await. Unlike an async function, it can complete
 * synchronously.
 */
type Waits = Generator<Promise<void>, void, undefined>;

/**
 * One catch-up pass: reads a range of revisions once for all unsynced watchers that need it, sends
 * each watcher its events in one response, and then moves it to the appropriate group.
 *
 * As long as history returns synchronously, the pass completes without yielding. A watcher whose
 * remaining events are in memory therefore becomes synced at exactly the current revision, whatever
 * the write rate. Only a pass that reaches a long revision runs in slices.
 *
 * The store may be replaced during a pass. Each read uses the store that is current when it starts.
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
  /** The revisions collected so far are [start, end). */
  #start: Revision = Number.MAX_SAFE_INTEGER;
  #end: Revision = 0;
  /** Above 0 if the revision `#end` is collected up to this sub-revision. */
  #endSub = 0;
  #bytes = 0;
  /** Bytes of the events, each counted once. */
  #heldBytes = 0;
  /** Whether the pass has reached a revision too large for one turn. The pass ends with it. */
  #isLong = false;

  constructor(groups: WatcherGroups, history: () => History, bytesMax: number, spool?: Spool) {
    this.#spool = spool;
    this.#bytesMax = bytesMax;
    this.#groups = groups;
    this.#history = history;
  }

  /** Runs the pass. If a history read fails, requeues the watchers and rejects with that error. */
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
        if (reader.state === 'reading') this.#groups.regroup(reader);
      throw error;
    }
    this.#groups.observeDelivery(() => this.#deliver());
  }

  #begin(): void {
    for (const watcher of this.#groups.takeForReading()) {
      if (!this.#canServe(watcher)) continue;
      this.#readers.set(watcher, this.#index.add(watcher));
      this.#start = Math.min(this.#start, watcher.next);
    }
    this.#end = this.#start;
  }

  /**
   * Whether the pass can serve the watcher. If not, the watcher has been regrouped or cancelled.
   */
  #canServe(watcher: Watcher): boolean {
    if (watcher.stream.isFull) {
      this.#groups.regroup(watcher);
      return false;
    }
    const { compactRevision } = this.#history();
    if (watcher.next >= compactRevision) return true;
    this.#groups.retire(watcher, 'compacted');
    watcher.stream.deliverCompacted(watcher, compactRevision);
    return false;
  }

  #wantsMore(): boolean {
    if (this.#endSub > 0 && this.#end >= this.#history().compactRevision) return true;
    this.#endSub = 0;
    // Skip revisions that were compacted meanwhile. Watchers that needed them are cancelled later.
    this.#end = Math.max(this.#end, this.#history().compactRevision);
    return (
      this.#readers.size > 0 &&
      this.#end <= this.#groups.revision &&
      this.#end < this.#start + PASS_REVISIONS_MAX &&
      !this.#isFull
    );
  }

  get #isFull(): boolean {
    const isAtRevisionLimit = this.#batches.revisionsMax >= RESPONSE_REVISIONS_MAX;
    return this.#isLong || this.#bytes >= this.#bytesMax || isAtRevisionLimit;
  }

  /**
   * The last revision of the next read. The first read is limited to one response's revisions,
   * which is all that a watcher of every key can take.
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

  /** Processes the rows that were read up to `to`. A long revision is processed alone, in parts. */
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
      // If the rows reach the byte limit, the read stopped after the last row's revision.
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

  /**
   * Adds the events of `rows` until the pass is full. If all fit, the next read starts at `end`.
   */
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

  /**
   * Looks up `prev_kv`. Value sizes are unknown, so groups double while their values stay small.
   */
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

  /**
   * Encodes the events collected so far in slices, to bound memory and the time of the delivery.
   */
  *#encode(): Waits {
    for (const _ of this.#batches.encode(this.#spool)) yield this.#history().yieldTurn();
    const written = this.#spool?.written;
    if (written !== undefined) yield written;
  }

  /**
   * Sends each watcher its events. A stream that becomes full meanwhile still gets the rest, which
   * would otherwise have to be read again. The exception is when the last revision exceeded the
   * pass's limit by far, and each stream would hold several copies in memory.
   */
  #deliver(): void {
    // Since the pass began, a watcher may have been cancelled or compacted, or its stream filled.
    for (const watcher of this.#readers.keys()) {
      if (watcher.state !== 'reading' || !this.#canServe(watcher)) this.#readers.delete(watcher);
    }
    const mayOverfill =
      this.#spool?.freesMemory === true ||
      this.#bytes < 2 * Math.max(this.#bytesMax, this.#heldBytes);
    for (const [watcher, watcherSet] of this.#readers) {
      if (mayOverfill || !watcher.stream.isFull) this.#deliverTo(watcher, watcherSet);
      this.#groups.regroup(watcher);
    }
  }

  #deliverTo(watcher: Watcher, watcherSet: WatcherSet): void {
    const { encoded, byWatcherSet } = this.#batches;
    const wanted = encoded?.get(watcher) ?? byWatcherSet.get(watcherSet)?.filterFor(watcher);
    if (wanted !== undefined && wanted.count > 0)
      watcher.stream.deliver(watcher, this.#groups.revision, wanted);
    watcher.next = Math.max(watcher.next, this.#end);
  }
}
