/**
 * Finds the encoded KeyValue of one change: in the cache of newest values, among the unflushed
 * rows, or in the backend.
 */
import { BackendError, type BackendView, Bucket } from '../base/ports/backend.ts';
import { revisionKey } from './backend/revision-key.ts';
import type { KeyIndex, RevisionPair, Slot } from './key-index.ts';

import type { StorePorts } from './store-ports.ts';
import type { PinnedState } from './write-buffer.ts';

/** The source of unflushed rows: the live write buffer, or a pinned view of it. */
export type RowSource = Pick<PinnedState, 'row'>;

/** A put whose value has to be read from the backend. */
export interface Miss extends RevisionPair {
  readonly slot: Slot;
}

/** Values that a prefetch reads at once. */
const PREFETCH_ROWS = 16;
/**
 * The fraction of the cache that one prefetch may fill, so that it does not evict its own values.
 */
const PREFETCH_SHARE = 1 / 4;

export class StoredValues {
  /** The number of values that prefetches have read. */
  prefetched = 0;
  readonly #ports: StorePorts;

  constructor(ports: StorePorts) {
    this.#ports = ports;
  }

  /**
   * The slot's KeyValue at revision `at`, if in memory. A view, valid until the next write or turn.
   */
  inMemory(slot: Slot, at: RevisionPair, rows: RowSource): Uint8Array | undefined {
    if (isNewest(this.#ports.index, slot, at)) {
      const newest = this.#ports.values.view(slot);
      if (newest !== undefined) return newest;
    }
    return rows.row(at.main, at.sub)?.kv;
  }

  /** The length of a KeyValue that is not in memory. For a past revision it is an upper bound. */
  bytesOnDisk(slot: Slot, at: RevisionPair): number {
    const { index, backend } = this.#ports;
    if (isNewest(index, slot, at)) return index.rowBytes(slot);
    return backend.valueBytesMax(revisionKey(at.main, at.sub));
  }

  /**
   * The cached newest value of a live slot, if any. A view, valid as long as that of `inMemory`.
   */
  cached(slot: Slot): Uint8Array | undefined {
    return this.#ports.values.view(slot);
  }

  /** A view of a live slot's newest value. On a miss, blocks on the disk and caches the result. */
  newest(slot: Slot): Uint8Array {
    const { index, values } = this.#ports;
    const cached = values.view(slot);
    if (cached !== undefined) return cached;
    const at = { main: index.modMain(slot), sub: index.modSub(slot) };
    const encoded = this.#ports.buffer.row(at.main, at.sub)?.kv ?? this.fromDisk(at);
    values.set(slot, encoded);
    return encoded;
  }

  /**
   * Caches a value that was read from the backend, if it is still the newest of its key. `isHot`
   * means a single-key read; other values are cached only if that evicts nothing.
   */
  keep(miss: Miss, encoded: Uint8Array, isHot: boolean): void {
    const { index, values } = this.#ports;
    if (!isNewest(index, miss.slot, miss) || values.has(miss.slot)) return;
    if (isHot) values.set(miss.slot, encoded);
    else values.offer(miss.slot, encoded);
  }

  /** Caches the newest values of live slots; undefined if all are in memory. */
  prefetch(slots: Iterable<Slot>, shouldContinue: () => boolean): Promise<void> | undefined {
    const { index, buffer, values } = this.#ports;
    let bytesLeft = PREFETCH_SHARE * values.bytesMax;
    const misses = [...slots]
      .map((slot) => ({ slot, main: index.modMain(slot), sub: index.modSub(slot) }))
      .filter((miss) => this.inMemory(miss.slot, miss, buffer) === undefined)
      .filter(({ slot }) => {
        const hasRoom = bytesLeft > 0;
        bytesLeft -= index.rowBytes(slot);
        return hasRoom;
      });
    return misses.length === 0 ? undefined : this.#fetch(misses, shouldContinue);
  }

  async #fetch(misses: readonly Miss[], shouldContinue: () => boolean): Promise<void> {
    const { backend } = this.#ports;
    for (let at = 0; at < misses.length && shouldContinue(); at += PREFETCH_ROWS) {
      const step = misses.slice(at, at + PREFETCH_ROWS);
      const keys = step.map(({ main, sub }) => revisionKey(main, sub));
      for (const [i, row] of (await backend.getMany(Bucket.key, keys)).entries()) {
        if (row !== undefined) this.keep(step[i] as Miss, row, true);
        this.prefetched++;
      }
    }
  }

  /** Reads the KeyValues at `pairs` off the main thread, and returns them in the same order. */
  async fromBackend(pairs: readonly RevisionPair[], view: BackendView): Promise<Uint8Array[]> {
    const keys = pairs.map(({ main, sub }) => revisionKey(main, sub));
    const rows = await this.#ports.backend.getMany(Bucket.key, keys, view);
    return rows.map((row, i) => row ?? missing(pairs[i]));
  }

  /**
   * Reads the KeyValue at `at` from the backend, blocking; for the apply path. The caller owns it.
   */
  fromDisk(at: RevisionPair): Uint8Array {
    const row = this.#ports.backend.getSync(Bucket.key, revisionKey(at.main, at.sub));
    return row ?? missing(at);
  }
}

function isNewest(index: KeyIndex, slot: Slot, at: RevisionPair): boolean {
  return index.modMain(slot) === at.main && index.modSub(slot) === at.sub;
}

function missing(at: RevisionPair | undefined): never {
  const where = at === undefined ? 'unknown' : `${at.main}/${at.sub}`;
  throw new BackendError(
    'BACKEND_CORRUPT',
    `revision ${where} is in the key index, but missing from the backend`,
  );
}
