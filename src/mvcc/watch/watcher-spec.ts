/** What a watcher has asked for, apart from its stream and its state. */
import { fromLatin1 } from '../../base/bytes.ts';
import type { Revision } from '../../base/ids.ts';
import type { KeySpan } from '../key-index.ts';
import type { WatchEvent } from './watch-event.ts';

/** Id of a watch as on the wire: any int64, unique in its stream. */
export type WatchId = bigint;

/** The options of a validated create request. Keys are latin1 strings. */
export interface WatcherOptions {
  readonly key: string;
  /** Watches [key, end), all keys from `key` on, or `key` alone. */
  readonly range: { readonly end: string } | 'open' | 'single';
  /** The requested start revision; 0 means the next revision. */
  readonly startRevision: Revision;
  readonly dropsPuts: boolean;
  readonly dropsDeletes: boolean;
  readonly withPrevKv: boolean;
  readonly isFragmented: boolean;
  readonly notifiesProgress: boolean;
}

/** The keys in [start, end), as latin1 strings, whose events a stream does not get while `applies`. */
export interface Restriction {
  readonly start: string;
  readonly end: string;
  /** Asked for each delivery to a watcher of such keys. */
  readonly applies: () => boolean;
}

/** The rate limits of one stream. */
export interface HistoryPace {
  /** While false, nothing is limited or charged. */
  readonly isActive: boolean;
  /** How many bytes of events on `key` the stream may get now. */
  allowance(key: Uint8Array): number;
  charge(key: Uint8Array, bytes: number): void;
  /** A watcher is paused. The stream's owner must call `resumePaused` later. */
  paused(): void;
}

export function overlaps({ key, range }: WatcherOptions, { start, end }: Restriction): boolean {
  if (range === 'single') return key >= start && key < end;
  return key < end && (range === 'open' || range.end > start);
}

/** A watcher's key or range, in the form that the key index takes. */
export function watchedKeys({ key, range }: WatcherOptions): Uint8Array | KeySpan {
  const start = fromLatin1(key);
  if (range === 'single') return start;
  return { start, end: range === 'open' ? undefined : fromLatin1(range.end) };
}

/** A watcher's key or range, as in its request. */
export function requestedKeys({
  key,
  range,
}: WatcherOptions): Record<'key' | 'rangeEnd', Uint8Array> {
  const end = typeof range === 'object' ? range.end : { single: '', open: '\0' }[range];
  return { key: fromLatin1(key), rangeEnd: fromLatin1(end) };
}

/** A watcher, as seen by the code that filters and encodes its events. */
export interface WatcherSpec {
  readonly id: WatchId;
  readonly options: WatcherOptions;
  /** The lowest revision that the watcher still needs. */
  readonly next: Revision;
  /** Whether some of its keys are hidden from it now. */
  readonly isRestricted: boolean;
  /** Whether the watcher wants every event on its keys, starting at `revision`. */
  wantsAllFrom(revision: Revision): boolean;
  /** Whether the watcher wants `event`, which must be on one of its keys. */
  wants(event: WatchEvent): boolean;
}
