/**
 * Index queries for the console's key browser: keys by position, folders, and a key's revisions.
 * Each call is short, and reads the current state. `spans` must be sorted and must not overlap.
 */
import { compareBytes, EMPTY_BYTES } from '../base/bytes.ts';
import type { Revision } from '../base/ids.ts';
import { KeyValue } from '../pb/index.ts';
import { type KeyIndex, type KeySpan, NO_SLOT } from './key-index.ts';
import type { StorePorts } from './store-ports.ts';
import type { ValueCache } from './value-cache.ts';

/** A call returns early once its keys total this many bytes. */
const STEP_BYTES = 1024 * 1024;

export interface ListedKey {
  readonly key: Uint8Array;
  readonly revision: Revision;
  /** The value's size. If the value is not in memory, `size` is -1 and `lease` is 0. */
  readonly size: number;
  readonly lease: bigint;
}

/** The keys that begin with `prefix`. */
export function prefixSpan(prefix: Uint8Array): KeySpan {
  const last = prefix.findLastIndex((byte) => byte < 0xff);
  if (last < 0) return { start: prefix, end: undefined };
  const end = Uint8Array.from(prefix.subarray(0, last + 1));
  end[last] = (end[last] as number) + 1;
  return { start: prefix, end };
}

/** The parts of `spans` that lie within `bounds`. */
export function clipped(spans: readonly KeySpan[], bounds: KeySpan): KeySpan[] {
  return spans.flatMap((span) => {
    const start = compareBytes(span.start, bounds.start) > 0 ? span.start : bounds.start;
    const [end] = [span.end, bounds.end].filter((one) => one !== undefined).sort(compareBytes);
    return end === undefined || compareBytes(start, end) < 0 ? [{ start, end }] : [];
  });
}

/** The parts of `spans` that lie outside `hidden`. */
export function without(spans: readonly KeySpan[], hidden: KeySpan): KeySpan[] {
  const before = clipped(spans, { start: EMPTY_BYTES, end: hidden.start });
  if (hidden.end === undefined) return before;
  return [...before, ...clipped(spans, { start: hidden.end, end: undefined })];
}

export class KeyBrowser {
  readonly #index: KeyIndex;
  readonly #values: ValueCache;

  constructor({ index, values }: Pick<StorePorts, 'index' | 'values'>) {
    this.#index = index;
    this.#values = values;
  }

  count(spans: readonly KeySpan[]): number {
    return spans.reduce((sum, span) => sum + this.#index.countLive(span), 0);
  }

  /** Up to `limit` live keys, starting at `position`; fewer if they are very long. */
  keys(spans: readonly KeySpan[], position: number, limit: number): Uint8Array[] {
    const keys: Uint8Array[] = [];
    let [skip, bytes] = [position, 0];
    for (const span of spans) {
      for (const slot of this.#index.liveSlots(span, limit - keys.length, skip)) {
        const key = this.#index.key(slot);
        bytes += key.length;
        if (keys.push(key) === limit || bytes >= STEP_BYTES) return keys;
      }
      skip = Math.max(0, skip - this.#index.countLive(span));
    }
    return keys;
  }

  /** The length of the key's encoded KeyValue; 0 if the key does not exist. */
  rowBytes(key: Uint8Array): number {
    const slot = this.#index.find(key);
    return slot !== NO_SLOT && this.#index.isLive(slot) ? this.#index.rowBytes(slot) : 0;
  }

  /** Describes a key that is live. */
  describe(key: Uint8Array): ListedKey {
    const slot = this.#index.find(key);
    const row = this.#values.view(slot);
    const kv = row && KeyValue.decode(row);
    const revision = this.#index.modMain(slot);
    return { key, revision, size: kv?.value.length ?? -1, lease: kv?.lease ?? 0n };
  }

  /**
   * Visits up to `limit` keys, including deleted keys with history. Returns the key to resume at.
   */
  walk(
    span: KeySpan,
    limit: number,
    visit: (key: Uint8Array, isLive: boolean) => void,
  ): Uint8Array | undefined {
    let bytes = 0;
    let cut: Uint8Array | undefined;
    const next = this.#index.walk(span, limit, (slot) => {
      if (cut !== undefined) return;
      const key = this.#index.key(slot);
      if (bytes >= STEP_BYTES) cut = key;
      else visit(key, this.#index.isLive(slot));
      bytes += key.length;
    });
    return cut ?? next;
  }

  /** The newest revision up to `revision` that put or deleted the key, if the index still has one. */
  changeAt(key: Uint8Array, revision: Revision): Revision | undefined {
    const slot = this.#index.find(key);
    return slot === NO_SLOT ? undefined : this.#index.changeAt(slot, revision);
  }
}
