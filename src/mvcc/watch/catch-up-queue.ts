import { assert } from '../../base/assert.ts';
import type { Revision } from '../../base/ids.ts';
import type { StreamPort, Watcher } from './watcher.ts';
import { WatcherIndex } from './watcher-index.ts';

/**
 * Revisions that one pass may cover, or one for each queued watcher if that is more: choosing the
 * readers examines every watcher, which must not cost more than reading the revisions.
 */
export const PASS_REVISIONS = 4096;

/**
 * Where consecutive passes start.
 *
 *   furthest  at the lowest revision. These passes collect every other watcher on their way, so
 *             that the history is read once.
 *   nearest   at the watchers that have almost caught up, which should not wait for all that.
 *   oldest    at the watcher that has been queued longest. Otherwise a steady arrival of watchers
 *             with low revisions would starve it.
 */
const LEADS = [
  'furthest',
  'nearest',
  'furthest',
  'furthest',
  'furthest',
  'oldest',
  'furthest',
  'furthest',
] as const;

/** The work of one pass: the revisions [from, to], and the watchers that need one of them next. */
export interface PassPlan {
  readonly from: Revision;
  readonly to: Revision;
  readonly readers: readonly Watcher[];
}

/** All unsynced watchers. Decides which of them the next catch-up pass serves. */
export class CatchUpQueue {
  /** Kept from pass to pass, and while a stream applies backpressure. */
  readonly index: WatcherIndex = new WatcherIndex();
  /** Streams with unsynced watchers. A full stream is left out, so that it costs a pass nothing. */
  readonly #ready = new Set<StreamPort>();
  #tickets = 0;
  #passes = 0;

  get hasWork(): boolean {
    return this.#ready.size > 0;
  }

  add(watcher: Watcher): void {
    if (this.index.size === 0) this.#passes = 0;
    watcher.ticket = this.#tickets++;
    this.index.add(watcher);
    watcher.stream.unsynced.add(watcher);
    this.update(watcher.stream);
  }

  remove(watcher: Watcher): void {
    assert(
      watcher.stream.unsynced.delete(watcher),
      'catch-up queue: the watcher to remove must be unsynced',
    );
    this.index.remove(watcher);
    this.update(watcher.stream);
  }

  /** To be called when a stream has become full, or has drained. */
  update(stream: StreamPort): void {
    if (stream.isFull || stream.unsynced.size === 0) this.#ready.delete(stream);
    else this.#ready.add(stream);
  }

  /** Plans the next pass. Watchers below `compactRevision` are always among its readers. */
  plan(compactRevision: Revision): PassPlan {
    const watchers: Watcher[] = [];
    for (const { unsynced } of this.#ready) for (const watcher of unsynced) watchers.push(watcher);
    const lead = LEADS[this.#passes++ % LEADS.length];
    let lowest = compactRevision;
    if (lead === 'oldest') lowest = watchers.reduce((a, b) => (a.ticket < b.ticket ? a : b)).next;
    else if (lead === 'nearest')
      lowest = watchers.reduce((a, b) => (a.next > b.next ? a : b)).next - PASS_REVISIONS + 1;
    const from = firstNeeded(watchers, Math.max(lowest, compactRevision));
    const to = from + Math.max(PASS_REVISIONS, watchers.length) - 1;
    const isReader = ({ next }: Watcher): boolean =>
      next < compactRevision || (next >= from && next <= to);
    return { from, to, readers: watchers.filter(isReader) };
  }

  checkInvariants(streams: Iterable<StreamPort>): void {
    this.index.checkInvariants();
    for (const stream of streams) {
      const isReady = !stream.isFull && stream.unsynced.size > 0;
      assert(
        this.#ready.has(stream) === isReady,
        "catch-up queue: the ready set must match the streams' states",
      );
    }
  }
}

/** The first revision from `lowest` on that a watcher needs next; Infinity if there is none. */
function firstNeeded(watchers: readonly Watcher[], lowest: Revision): Revision {
  let first = Number.POSITIVE_INFINITY;
  for (const { next } of watchers) if (next >= lowest && next < first) first = next;
  return first;
}
