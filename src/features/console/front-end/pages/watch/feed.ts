/** Buffers the events of a watch, at a rate that a person can follow. */
import type { Answered } from '../../api/wire.ts';
import { type ByteRange, holds } from '../../bytes/ranges.ts';
import type { Bytes } from '../../bytes/text.ts';

export const FEED_CHANGES_MAX = 5000;
const FEED_BYTES = 24_000_000;
/** Events beyond this many per second are only counted. */
const PER_SECOND = 50;

export interface SeenChange {
  readonly key: Bytes;
  readonly revision: number;
  /** The number of restores that have taken the revision back before this event. */
  readonly restores: number;
  /** Undefined for an event that was replayed from history. */
  readonly timeMs: number | undefined;
  readonly isCreate: boolean;
  /** Undefined for a new key, or if the previous value was compacted. */
  readonly before: Bytes | undefined;
  readonly after: Bytes | undefined;
}

const sizeOf = ({ key, before = '', after = '' }: SeenChange): number =>
  key.length + before.length + after.length;

/** The newest events, within the limits above. */
class Recent {
  /** The newest first. */
  readonly changes: SeenChange[];
  skipped: number;
  #bytes: number;
  #second = 0;
  #inSecond = 0;

  constructor(changes: SeenChange[] = [], skipped = 0) {
    this.changes = changes;
    this.skipped = skipped;
    this.#bytes = changes.reduce((sum, change) => sum + sizeOf(change), 0);
  }

  add(change: SeenChange): void {
    if (change.timeMs !== undefined) {
      const second = Math.floor(change.timeMs / 1000);
      this.#inSecond = second === this.#second ? this.#inSecond + 1 : 1;
      this.#second = second;
      if (this.#inSecond > PER_SECOND) {
        this.skipped++;
        return;
      }
    }
    // The watchers of different ranges catch up independently.
    const at = this.changes.findIndex(
      ({ revision, restores }) => revision <= change.revision || restores < change.restores,
    );
    this.changes.splice(at < 0 ? this.changes.length : at, 0, change);
    this.#bytes += sizeOf(change);
    while (this.changes.length > FEED_CHANGES_MAX || this.#bytes > FEED_BYTES)
      this.#bytes -= sizeOf(this.changes.pop() as SeenChange);
  }
}

/** The events of `range` before revision `next` have been received. 0 until a watch from now on is created. */
interface Progress {
  readonly range: ByteRange;
  next: number;
}

export class Feed {
  seen = 0;
  /** The lowest revision of all events that were seen, also of those that were not kept. */
  firstRevision = Infinity;
  /** Events before this revision were compacted before the watch could receive them; 0 for none. */
  compactedTo = 0;
  /** The revision of the cluster when it was found to have been restored; 0 if it has not. */
  restoredAt = 0;
  readonly #all = new Recent();
  /** The filter's events have their own limits, so that a flood of others cannot displace them. */
  #filtered: { readonly text: Bytes; readonly recent: Recent } | undefined;
  /** The highest revision that a response has shown. */
  #newest = 0;
  #clusterId: bigint | undefined;
  /** By watch ID. */
  #watchers: Progress[] = [];
  /** The watchers of earlier connections that had got beyond the start of the current ones. */
  #ahead: Progress[] = [];
  /** The revision at which the watch was opened. Older events are replayed, and never skipped. */
  #present = 0;
  #start: number;
  #restores = 0;

  /** A start revision of 0 watches from now on. */
  constructor(start: number) {
    this.#start = start;
  }

  /** The text that was last passed to {@link matching}. */
  get filter(): Bytes {
    return this.#filtered?.text ?? '';
  }

  /** The events whose key contains `text`. */
  matching(text: Bytes): Pick<Recent, 'changes' | 'skipped'> {
    if (text === '') this.#filtered = undefined;
    else if (text !== this.#filtered?.text) {
      const changes = this.#all.changes.filter(({ key }) => key.includes(text));
      this.#filtered = { text, recent: new Recent(changes, this.#all.skipped) };
    }
    return this.#filtered?.recent ?? this.#all;
  }

  /** Whether a replay from `firstRevision` may find events that are not among `changes`. */
  lacks(changes: readonly SeenChange[]): boolean {
    return this.seen > changes.length && this.firstRevision < Infinity;
  }

  /**
   * To be called for each connection. Returns the start revision of its watchers. The ranges change
   * with the user's permissions, so all start where the slowest watcher has stopped.
   */
  open(ranges: readonly ByteRange[]): number {
    const reached = this.#watchers.map(({ next }) => next).filter((next) => next > 0);
    if (reached.length > 0) this.#start = Math.min(...reached);
    this.#ahead = [...this.#ahead, ...this.#watchers].filter(({ next }) => next > this.#start);
    this.#watchers = ranges.map((range) => ({ range, next: this.#start }));
    return this.#start;
  }

  /**
   * To be called with each `created` response. Returns true if the watchers wait for revisions that
   * a restore has taken back, and must be opened again.
   */
  checkRestored({ header }: Answered<'Watch'>): boolean {
    const { clusterId, revision = 0 } = header ?? {};
    const hasGoneBack = revision < this.#newest;
    if (hasGoneBack || clusterId !== (this.#clusterId ?? clusterId)) this.restoredAt = revision;
    this.#clusterId = clusterId;
    this.#newest = revision;
    if (!hasGoneBack) return false;
    [this.#watchers, this.#ahead, this.#start] = [[], [], revision + 1];
    this.firstRevision = Infinity;
    this.#restores++;
    return true;
  }

  take(
    { created, header, watchId, events, compactRevision }: Answered<'Watch'>,
    nowMs: number,
  ): void {
    const watcher = this.#watchers[Number(watchId)];
    const current = header?.revision ?? 0;
    this.#newest = Math.max(this.#newest, current);
    if (watcher === undefined) {
      // A progress notification: all watchers have received everything up to its revision.
      for (const one of this.#watchers) one.next = Math.max(one.next, current + 1);
      return;
    }
    if (created) {
      this.#present = current;
      watcher.next ||= current + 1;
    } else if (compactRevision > 0) {
      this.compactedTo = compactRevision;
      for (const one of this.#watchers) one.next = Math.max(one.next, compactRevision);
    }
    for (const event of events) {
      watcher.next = event.kv.modRevision + 1;
      this.#add(event, nowMs);
    }
  }

  #add({ type, kv, prevKv }: Answered<'Watch'>['events'][number], nowMs: number): void {
    const { key, modRevision: revision } = kv;
    if (this.#ahead.some(({ range, next }) => revision < next && holds(range, key))) return;
    this.seen++;
    const change = {
      key,
      revision,
      restores: this.#restores,
      timeMs: revision > this.#present ? nowMs : undefined,
      isCreate: kv.version === 1,
      before: prevKv?.value,
      after: type === 0 ? kv.value : undefined,
    };
    this.firstRevision = Math.min(this.firstRevision, revision);
    this.#all.add(change);
    if (this.#filtered !== undefined && key.includes(this.#filtered.text))
      this.#filtered.recent.add(change);
  }
}
