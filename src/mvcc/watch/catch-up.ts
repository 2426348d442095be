import { assert, unreachable } from '../../base/assert.ts';
import type { Revision } from '../../base/ids.ts';
import type { RevisionPair } from '../key-index.ts';
import { type History, type HistoryRow, LONG_REVISION_ROWS } from '../ports.ts';
import type { ResponseRoom } from '../response-room.ts';
import type { PassPlan } from './catch-up-queue.ts';
import { type EventBatch } from './event-batch.ts';
import { allowanceOf, chargeHistory } from './history-pace.ts';
import {
  type Match,
  PassEvents,
  RESPONSE_BYTES_MAX,
  RESPONSE_REVISIONS_MAX,
} from './pass-events.ts';
import type { Watcher } from './watcher.ts';
import type { WatcherGroups } from './watcher-groups.ts';
import { watchedKeys } from './watcher-spec.ts';

/**
 * Bytes of events, including `prev_kv`, that one pass collects, counted once per receiving watcher.
 * Only the last revision may exceed the limit. Later revisions are left for the next pass.
 */
export const PASS_BYTES_MAX: number = 8 * 1024 * 1024;
/**
 * The limit while the client buffers are full: watchers progress, and a stalled one holds little.
 * It also applies if no reader's rate limit allows more.
 */
export const SMALL_PASS_BYTES_MAX: number = 256 * 1024;
/** Watchers that receive a response or become synced in one turn. */
export const TURN_WATCHERS_MAX = 4096;
/**
 * Bytes of values per read of rows, or of their `prev_kv`. Two reads fill a response. What a pass has
 * read beyond that, the next pass reads again.
 */
const READ_BYTES_MAX = RESPONSE_BYTES_MAX / 2;
/**
 * A pass with at most this many readers asks the key index which revisions it can skip. etcd's Go
 * client resumes its watches one at a time, so each may get a pass of its own.
 */
const SKIPPING_READERS_MAX = 16;
/** Fewer revisions than this are cheaper to scan than to skip with another read. */
const SKIPPED_REVISIONS_MIN = 64;

/** An amount of history. */
export interface HistorySize {
  readonly revisions: number;
  readonly bytes: number;
}

/** The result of one read of history. */
interface Page {
  readonly rows: readonly HistoryRow[];
  /** Where the next read starts. `sub` is above 0 inside a long revision. */
  readonly next: RevisionPair;
  /** Whether the rows are a part of a long revision. It gets a pass of its own. */
  readonly isLong: boolean;
}

/**
 *   reading     reads a page, unless the pass is complete     -> collecting | delivering
 *   collecting  turns one step's rows into events             -> any but done
 *   encoding    encodes a long revision's events, in slices   -> its `after`
 *   delivering  serves one turn's readers                     -> delivering | done
 */
type State =
  | { readonly name: 'reading'; readonly from: RevisionPair }
  | { readonly name: 'collecting'; readonly page: Page; readonly at: number }
  | { readonly name: 'encoding'; readonly after: State }
  | Delivering
  | { readonly name: 'done' };

interface Delivering {
  readonly name: 'delivering';
  /** All events before this revision are collected. */
  readonly end: Revision;
  /** The readers that earlier turns have left; undefined in the first turn. */
  readonly rest?: readonly Watcher[];
}

/**
 * One catch-up pass: reads a span of revisions once for all unsynced watchers that need it, and
 * sends each of them its events in one response.
 *
 * A transition waits only if it returns a promise. A pass over revisions that are in memory
 * therefore runs in one turn, and its watchers become synced at exactly the current revision,
 * whatever the write rate.
 *
 * The store may be replaced during a pass. Each read uses the store that is current when it starts.
 */
export class CatchUpPass {
  readonly #groups: WatcherGroups;
  readonly #history: () => History;
  readonly #room: ResponseRoom;
  readonly #readBytesMax: number;
  readonly #events: PassEvents;
  readonly #plan: PassPlan;
  /** All pages so far, of which the last may reach beyond the end of the pass. */
  readonly #scanned = { revisions: 0, bytes: 0 };
  /** How far the pass has advanced its readers; undefined if it has synced them, or had none. */
  covered: HistorySize | undefined;

  constructor(groups: WatcherGroups, history: () => History, room: ResponseRoom) {
    this.#plan = groups.startReading(history().compactRevision);
    const isWanted = this.#plan.readers.some((one) => allowanceOf(one) > SMALL_PASS_BYTES_MAX);
    const bytesMax = isWanted && room.hasRoomFor(Infinity) ? PASS_BYTES_MAX : SMALL_PASS_BYTES_MAX;
    this.#groups = groups;
    this.#history = history;
    this.#room = room;
    this.#readBytesMax = Math.min(READ_BYTES_MAX, bytesMax);
    this.#events = new PassEvents(groups.queue.index, bytesMax);
  }

  /** Runs the pass. If a history read fails, requeues the watchers and rejects with that error. */
  async run(): Promise<void> {
    if (this.#checkReaders().length === 0) return;
    let state: State = { name: 'reading', from: { main: this.#plan.from, sub: 0 } };
    try {
      while (state.name !== 'done') {
        const next = this.#step(state);
        state = next instanceof Promise ? await next : next;
      }
    } catch (error) {
      for (const reader of this.#plan.readers) this.#groups.stopReading(reader);
      throw error;
    } finally {
      this.#events.batches.release();
    }
  }

  #step(state: Exclude<State, { name: 'done' }>): State | Promise<State> {
    switch (state.name) {
      case 'reading':
        return this.#read(state.from);
      case 'collecting':
        return this.#collect(state.page, state.at);
      case 'encoding':
        return this.#encode(state.after);
      case 'delivering':
        return this.#deliver(state);
      default:
        return unreachable(state);
    }
  }

  #read(from: RevisionPair): State | Promise<State> {
    const history = this.#history();
    const last = Math.min(this.#plan.to, this.#groups.revision);
    const isInRevision = from.sub > 0;
    // After a compaction, the readers that have events are cancelled, and the others requeued.
    const isCompacted = from.main < history.compactRevision;
    if (isCompacted || (!isInRevision && (from.main > last || this.#events.isFull)))
      return { name: 'delivering', end: from.main };
    const first = isInRevision ? from.main : this.#firstNeeded(from.main);
    if (first > last) return { name: 'delivering', end: first };
    const isSingle = isInRevision || this.#firstNeeded(first + 1) > first + SKIPPED_REVISIONS_MIN;
    // A watcher of all keys can take no more revisions than this, so a longer read could be wasted.
    const to = isSingle ? first : Math.min(last, first + RESPONSE_REVISIONS_MAX - 1);
    const bytesMax = this.#readBytesMax;
    return whenReady(history.changes(first, to, bytesMax, from.sub), (rows) => {
      const page = pageOf(rows, { isInRevision, to, bytesMax });
      this.#scanned.revisions = page.next.main - this.#plan.from;
      for (const { kv } of page.rows) this.#scanned.bytes += kv.length;
      return { name: 'collecting', page, at: 0 };
    });
  }

  /** The first revision from `from` on in which a reader's keys may have changed. */
  #firstNeeded(from: Revision): Revision {
    const { readers } = this.#plan;
    if (readers.length > SKIPPING_READERS_MAX) return from;
    let first = this.#groups.revision + 1;
    for (const { options, next } of readers) {
      if (first === from) break;
      first = Math.min(
        first,
        this.#history().unchangedUntil(watchedKeys(options), Math.max(from, next)),
      );
    }
    return first;
  }

  #collect(page: Page, at: number): State | Promise<State> {
    if (at === page.rows.length) {
      const { next, isLong } = page;
      if (isLong && next.sub === 0) return { name: 'delivering', end: next.main };
      return { name: 'reading', from: next };
    }
    const { matches, end } = this.#events.match(page.rows, at);
    const lookups = matches
      .filter((match) => match.needsPrevKv)
      .map((match) => ({ key: match.key, revision: match.row.main - 1 }));
    const values =
      lookups.length === 0 ? [] : this.#history().valuesAt(lookups, this.#readBytesMax);
    return whenReady(values, (prevKvs) => {
      assert(
        prevKvs.length > 0 || lookups.length === 0,
        'watch: a lookup must return at least one prev_kv',
      );
      const after = this.#add(page, matches, prevKvs) ?? { name: 'collecting', page, at: end };
      const large = page.isLong ? page.rows[0]?.main : this.#events.tooLarge;
      if (large !== undefined && this.#events.postpone(large))
        return { name: 'delivering', end: large };
      return page.isLong || this.#events.isOversized ? { name: 'encoding', after } : after;
    });
  }

  /** Adds events. Returns the next state if the pass is full or `prevKvs` run out before the last. */
  #add(
    page: Page,
    matches: readonly Match[],
    prevKvs: readonly (Uint8Array | undefined)[],
  ): State | undefined {
    let used = 0;
    for (const match of matches) {
      const { row, at, needsPrevKv } = match;
      if (!this.#events.accepts(row.main)) return { name: 'delivering', end: row.main };
      if (needsPrevKv && used === prevKvs.length) return { name: 'collecting', page, at };
      this.#events.add(match, needsPrevKv ? prevKvs[used++] : undefined);
    }
    return undefined;
  }

  async #encode(after: State): Promise<State> {
    await this.#history().yieldTurn();
    const { batches } = this.#events;
    for (const _ of batches.encode(this.#room)) await this.#history().yieldTurn();
    await batches.storage?.written;
    return after;
  }

  /**
   * A stream that becomes full during the delivery still gets the rest, which would otherwise have
   * to be read again, unless that means many copies of a large revision in memory.
   */
  #deliver({ end, rest = this.#checkReaders() }: Delivering): State | Promise<State> {
    const { batches, areCopiesCostly } = this.#events;
    const mayOverfill = batches.storage?.freesMemory === true || !areCopiesCostly;
    const revisions = end - this.#plan.from;
    const bytes =
      (this.#scanned.bytes * revisions) / Math.max(1, revisions, this.#scanned.revisions);
    this.covered = end > this.#groups.revision ? undefined : { revisions, bytes };
    let at = 0;
    this.#groups.observeDelivery(() => {
      for (let served = 0; at < rest.length && served < TURN_WATCHERS_MAX; at++) {
        const reader = rest[at] as Watcher;
        if (reader.state !== 'reading') continue;
        if (!mayOverfill && reader.stream.checkFull()) this.#groups.stopReading(reader);
        else if (this.#serve(reader, end)) served++;
      }
    });
    if (at === rest.length) return { name: 'done' };
    const next: State = { name: 'delivering', end, rest: rest.slice(at) };
    return whenReady(this.#history().yieldTurn(), () => next);
  }

  /** Returns whether the reader has received a response or become synced. */
  #serve(reader: Watcher, passEnd: Revision): boolean {
    const all = reader.next < passEnd ? this.#events.eventsFor(reader) : undefined;
    const cut = all && chargeHistory(reader, all);
    const events = cut === undefined ? all : (all as EventBatch).before(cut);
    const end = cut ?? passEnd;
    // Many clients resume after the header's revision, so it names only what this response covers.
    const covered = Math.min(end - 1, this.#groups.revision);
    if (events !== undefined) reader.stream.deliver(reader, covered, events);
    this.#groups.stopReading(reader, end);
    if (cut !== undefined && reader.state === 'queued') this.#groups.pause(reader);
    return events !== undefined || reader.state === 'synced';
  }

  /** Returns the readers that can be served. The others are requeued, cancelled or paused. */
  #checkReaders(): Watcher[] {
    const { compactRevision } = this.#history();
    return this.#plan.readers.filter((reader) => {
      if (reader.state !== 'reading') return false;
      if (reader.stream.checkFull()) {
        this.#groups.stopReading(reader);
        return false;
      }
      if (reader.next < compactRevision) {
        this.#groups.retire(reader, 'compacted');
        reader.stream.deliverCompacted(reader, compactRevision);
      } else if (allowanceOf(reader) === 0) this.#groups.pause(reader);
      return reader.state === 'reading';
    });
  }
}

/** Like `then`, but synchronous for a value that is not a promise. */
function whenReady<T>(value: T | Promise<T>, next: (value: T) => State): State | Promise<State> {
  return value instanceof Promise ? value.then(next) : next(value);
}

/** Infers from its rows where a read stopped; see `History.changes`. */
function pageOf(
  rows: readonly HistoryRow[],
  read: { isInRevision: boolean; to: Revision; bytesMax: number },
): Page {
  const last = rows.at(-1);
  if (last === undefined || rows.at(-LONG_REVISION_ROWS)?.main !== last.main) {
    const bytes = rows.reduce((sum, { kv }) => sum + kv.length, 0);
    const reached = last === undefined || bytes < read.bytesMax ? read.to : last.main;
    return { rows, next: { main: reached + 1, sub: 0 }, isLong: read.isInRevision };
  }
  if (rows.length === LONG_REVISION_ROWS)
    return { rows, next: { main: last.main, sub: last.sub + 1 }, isLong: true };
  // The long revision gets pages of its own.
  const before = rows.slice(0, -LONG_REVISION_ROWS);
  return { rows: before, next: { main: last.main, sub: 0 }, isLong: false };
}
