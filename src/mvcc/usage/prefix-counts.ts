/**
 * Keeps the usage of chosen prefixes up to date, for quotas (USAGE-I4). A new prefix is counted by
 * a walk in key order. Writes and compactions adjust its sums only for the keys that the walk has
 * passed, since it will find the others as they are then.
 */
import { compareBytes, latin1 } from '../../base/bytes.ts';
import { PrefixMap } from '../../base/prefix-map.ts';
import type { Steps } from '../../base/steps.ts';
import { storedRowBytes } from '../backend/revision-key.ts';
import { prefixSpan } from '../key-browser.ts';
import type { KeyIndex, RowSizeObserver, Slot } from '../key-index.ts';
import type { Usage } from './key-usage.ts';

const STEP_KEYS = 1024;
/** A step ends with the key that reaches this number of revisions. */
const STEP_REVISIONS = 8192;

/** The sums are lower bounds while `uncounted` is set. */
export interface PrefixCount extends Pick<Usage, 'keys' | 'liveBytes' | 'historyBytes'> {
  readonly prefix: Uint8Array;
  /** The first key that the walk has not reached. */
  uncounted: Uint8Array | undefined;
}

export class PrefixCounts implements RowSizeObserver {
  readonly #index: KeyIndex;
  #byText = new Map<string, PrefixCount>();
  #byKey = new PrefixMap<PrefixCount>([], ({ prefix }) => prefix);

  constructor(index: KeyIndex) {
    this.#index = index;
  }

  /** Returns a live count for each prefix, and drops all others. New ones need {@link count}. */
  track(prefixes: readonly Uint8Array[]): Readonly<PrefixCount>[] {
    const previous = this.#byText;
    this.#byText = new Map();
    const counts = prefixes.map((prefix) =>
      this.#byText.getOrInsertComputed(
        latin1(prefix),
        (text) =>
          previous.get(text) ?? {
            prefix,
            keys: 0,
            liveBytes: 0,
            historyBytes: 0,
            uncounted: prefix,
          },
      ),
    );
    this.#byKey = new PrefixMap([...this.#byText.values()], ({ prefix }) => prefix);
    this.#index.sizes = prefixes.length > 0 ? this : undefined;
    return counts;
  }

  /** Walks the prefixes that are not counted yet. The index may change between steps. */
  *count(): Steps {
    const tracked = this.#byText;
    let revisions = 0;
    for (const count of tracked.values()) {
      while (count.uncounted !== undefined && tracked === this.#byText) {
        revisions += this.#countSome(count, count.uncounted);
        if (revisions < STEP_KEYS) continue;
        revisions = 0;
        yield;
      }
    }
  }

  /** Returns the number of revisions that it has counted. */
  #countSome(count: PrefixCount, start: Uint8Array): number {
    const index = this.#index;
    const { end } = prefixSpan(count.prefix);
    let revisions = 0;
    let cut: Uint8Array | undefined;
    const addRow = (_main: number, isTombstone: boolean, bytes: number): boolean => {
      count.historyBytes += storedRowBytes(bytes, isTombstone);
      revisions++;
      return true;
    };
    const next = index.walk({ start, end }, STEP_KEYS, (slot) => {
      if (revisions >= STEP_REVISIONS) return void (cut ??= index.key(slot));
      index.everyRevision(slot, Infinity, addRow);
      if (!index.isLive(slot)) return;
      const liveBytes = storedRowBytes(index.rowBytes(slot), false);
      count.keys++;
      count.liveBytes += liveBytes;
      count.historyBytes -= liveBytes;
    });
    count.uncounted = cut ?? next;
    return revisions;
  }

  adding(slot: Slot, bytes: number): void {
    const index = this.#index;
    const key = index.keyView(slot);
    for (const count of this.#byKey.covering(key)) {
      if (!hasCounted(count, key)) continue;
      const isLive = index.isLive(slot);
      const wasLive = !isLive || index.version(slot) > 1;
      const superseded = wasLive ? storedRowBytes(index.rowBytes(slot), false) : 0;
      count.keys += Number(isLive) - Number(wasLive);
      count.liveBytes += (isLive ? storedRowBytes(bytes, false) : 0) - superseded;
      count.historyBytes += (isLive ? 0 : storedRowBytes(bytes, true)) + superseded;
    }
  }

  compacted(slot: Slot, bytes: number): void {
    const key = this.#index.keyView(slot);
    for (const count of this.#byKey.covering(key))
      if (hasCounted(count, key)) count.historyBytes -= bytes;
  }
}

function hasCounted({ uncounted }: PrefixCount, key: Uint8Array): boolean {
  return uncounted === undefined || compareBytes(key, uncounted) < 0;
}
