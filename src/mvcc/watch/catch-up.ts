import { assert } from '../../base/assert.ts';
import { latin1 } from '../../base/bytes.ts';
import type { Revision } from '../../base/ids.ts';
import type { Steps } from '../../base/steps.ts';
import { KeyValue } from '../../pb/index.ts';
import { storedKey } from '../backend/stored-key.ts';
import { type History, type HistoryRow, LONG_REVISION_ROWS } from '../ports.ts';
import { PASS_REVISIONS_MAX } from './catch-up-queue.ts';
import { EventBatches } from './event-batches.ts';
import { WatchEvent } from './watch-event.ts';
import type { Watcher } from './watcher.ts';
import type { WatcherGroups } from './watcher-groups.ts';
import { WatcherIndex, type WatcherSet } from './watcher-index.ts';

/**
 * Bytes of stored changes that one pass collects, counted for each watcher that gets them and
 * exceeded by no more than the last revision; the stretch that is left is for the next pass.
 */
export const PASS_BYTES_MAX: number = 8 * 1024 * 1024;
/** Distinct revisions in a response, as in etcd: clients count on messages of a moderate size. */
export const RESPONSE_REVISIONS_MAX = 1000;
/**
 * Bytes of values that one read asks history for; a pass over small values needs no second read.
 */
const READ_BYTES_MAX = 2 * 1024 * 1024;
/** Events of a long revision whose `prev_kv` is read, or that are encoded, in one turn. */
const SLICE_EVENTS_MAX = 1024;

/** An event whose `prev_kv` is wanted, and its key. */
interface Lookup {
  readonly event: WatchEvent;
  readonly key: Uint8Array;
}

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
  readonly #lookups: Lookup[] = [];
  /** The stretch collected so far is [start, end). */
  #start: Revision = Number.MAX_SAFE_INTEGER;
  #end: Revision = 0;
  #bytes = 0;
  /** Whether the pass has met a revision of more than `LONG_REVISION_ROWS` changes. */
  #isLong = false;

  constructor(groups: WatcherGroups, history: () => History) {
    this.#groups = groups;
    this.#history = history;
  }

  /** Runs the pass. Rejects with what history rejects with; the watchers are queued again then. */
  async run(): Promise<void> {
    this.#begin();
    try {
      while (this.#wantsMore()) {
        const to = this.#readEnd();
        const rows = this.#history().changes(this.#end, to, READ_BYTES_MAX);
        const steps = this.#collect(rows instanceof Promise ? await rows : rows, to);
        while (steps.next().done !== true) await this.#history().yieldTurn();
      }
      const lookupsMax = this.#isLong ? SLICE_EVENTS_MAX : Infinity;
      for (let at = 0; at < this.#lookups.length; at += lookupsMax) {
        const lookups = this.#lookups.slice(at, at + lookupsMax);
        const values = this.#history().valuesAt(
          lookups.map(({ event, key }) => ({ key, revision: event.revision - 1 })),
        );
        supplyPrevKvs(lookups, values instanceof Promise ? await values : values);
        if (this.#isLong) await this.#history().yieldTurn();
      }
      if (this.#isLong) await this.#encodeInSlices();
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
    return this.#bytes >= PASS_BYTES_MAX || this.#batches.revisionsMost >= RESPONSE_REVISIONS_MAX;
  }

  /**
   * Last revision of the next read. The first read goes no further than one response does: a
   * watcher of every key takes no more than that.
   */
  #readEnd(): Revision {
    const isFirst = this.#end === this.#start;
    const revisions = isFirst ? RESPONSE_REVISIONS_MAX : PASS_REVISIONS_MAX;
    return Math.min(this.#groups.revision, this.#start + revisions - 1);
  }

  /** Takes whole revisions of what was read up to `to`, until the pass is full. */
  *#collect(rows: readonly HistoryRow[], to: Revision): Steps {
    let last = this.#end;
    let bytes = 0;
    for (const row of rows) {
      assert(row.main >= last, 'watch: history is out of order');
      if (row.main > last && this.#isFull) {
        this.#end = row.main;
        return;
      }
      if (row.sub > 0 && row.sub % LONG_REVISION_ROWS === 0) {
        this.#isLong = true;
        yield;
      }
      last = row.main;
      bytes += row.kv.length;
      this.#collectRow(row);
    }
    // History was cut behind the last row if it brought so much.
    this.#end = bytes < READ_BYTES_MAX ? to + 1 : last + 1;
  }

  #collectRow(row: HistoryRow): void {
    const key = storedKey(row.kv);
    const text = latin1(key);
    const interest = this.#index.interest(text);
    if (interest === 'none') return;
    const event = WatchEvent.fromHistory(row, key);
    this.#bytes += row.kv.length * this.#batches.add(text, event);
    if (interest !== 'event-with-prev') return;
    const { createRevision } = KeyValue.decode(row.kv);
    if (createRevision !== row.main) this.#lookups.push({ event, key });
  }

  /** Encodes the events of each reader, so that the delivery takes little time. */
  async #encodeInSlices(): Promise<void> {
    let eventsLeft = SLICE_EVENTS_MAX;
    for (const [watcher, watcherSet] of this.#readers) {
      const due = this.#batches.of(watcherSet)?.dueTo(watcher);
      while (due !== undefined && watcher.state === 'reading') {
        eventsLeft -= due.encodeAhead(watcher.options.withPrevKv, eventsLeft);
        if (eventsLeft > 0) break;
        await this.#history().yieldTurn();
        eventsLeft = SLICE_EVENTS_MAX;
      }
    }
  }

  /**
   * Gives all readers their events. A stream that fills up meanwhile gets the rest, too: it would
   * have to be read again. Not so when the last revision has brought much more than a pass should.
   */
  #deliver(): void {
    // Time may have passed: a watcher may be cancelled, its stream full, its history compacted.
    for (const watcher of this.#readers.keys()) {
      if (watcher.state !== 'reading' || !this.#canServe(watcher)) this.#readers.delete(watcher);
    }
    const fillsUp = this.#bytes < 2 * PASS_BYTES_MAX;
    for (const [watcher, watcherSet] of this.#readers) {
      if (fillsUp || !watcher.outlet.isFull) this.#deliverTo(watcher, watcherSet);
      this.#groups.place(watcher);
    }
  }

  #deliverTo(watcher: Watcher, watcherSet: WatcherSet): void {
    const due = this.#batches.of(watcherSet)?.dueTo(watcher);
    if (due !== undefined) watcher.outlet.deliver(watcher, this.#groups.revision, due);
    watcher.next = Math.max(watcher.next, this.#end);
  }
}

function supplyPrevKvs(
  lookups: readonly Lookup[],
  values: readonly (Uint8Array | undefined)[],
): void {
  assert(values.length === lookups.length, 'watch: a former value for each that is wanted');
  for (const [i, { event }] of lookups.entries()) event.supplyPrevKv(values[i]);
}
