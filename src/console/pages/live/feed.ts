/** The changes that a watch brings, as many as a person can follow. */
import type { Answered } from '../../api/wire.ts';
import type { Bytes } from '../../bytes/text.ts';

export const FEED_CHANGES_MAX = 5000;
const FEED_BYTES = 24_000_000;
/** Of more changes than this in a second, the others are only counted. */
const PER_SECOND = 50;

export interface SeenChange {
  readonly number: number;
  readonly key: Bytes;
  readonly revision: number;
  /** Undefined for a change of the past. */
  readonly timeMs: number | undefined;
  readonly before: Bytes | undefined;
  readonly after: Bytes | undefined;
}

const sizeOf = ({ key, before = '', after = '' }: SeenChange): number =>
  key.length + before.length + after.length;

export class Feed {
  /** The newest first. */
  readonly changes: SeenChange[] = [];
  seen = 0;
  skipped = 0;
  /** Only changes of keys that contain it are taken. */
  filter: Bytes = '';
  /** By watcher: the revision that it would go on from. */
  readonly next = new Map<bigint, number>();
  /** The revision at the start of the watch: what is older is played, and none of it skipped. */
  #present = 0;
  #bytes = 0;
  #second = 0;
  #inSecond = 0;

  /** `from` is 0 to begin now. */
  readonly from: number;

  constructor(from: number) {
    this.from = from;
  }

  take({ created, header, watchId, events }: Answered<'Watch'>, nowMs: number): void {
    if (created) this.#present = header?.revision ?? 0;
    if (!this.next.has(watchId)) this.next.set(watchId, this.from || this.#present + 1);
    for (const { type, kv, prevKv } of events) {
      const { key, modRevision: revision } = kv;
      this.next.set(watchId, revision + 1);
      if (!key.includes(this.filter)) continue;
      const timeMs = revision > this.#present ? nowMs : undefined;
      this.#add({
        number: ++this.seen,
        key,
        revision,
        timeMs,
        before: prevKv?.value,
        after: type === 0 ? kv.value : undefined,
      });
    }
  }

  #add(change: SeenChange): void {
    if (change.timeMs !== undefined) {
      const second = Math.floor(change.timeMs / 1000);
      this.#inSecond = second === this.#second ? this.#inSecond + 1 : 1;
      this.#second = second;
      if (this.#inSecond > PER_SECOND) return void this.skipped++;
    }
    this.changes.unshift(change);
    this.#bytes += sizeOf(change);
    while (this.changes.length > FEED_CHANGES_MAX || this.#bytes > FEED_BYTES)
      this.#bytes -= sizeOf(this.changes.pop() as SeenChange);
  }
}
