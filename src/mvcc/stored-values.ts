/**
 * Finds the encoded KeyValue of one change: in the cache of newest values, among the unflushed
 * rows, or in the backend.
 */

import { retained } from '../base/byte-arena.ts';
import { copyBytes, EMPTY_BYTES } from '../base/bytes.ts';
import type { Revision } from '../base/ids.ts';
import {
  BackendError,
  type BackendView,
  Bucket,
  type ValueVisitor,
} from '../base/ports/backend.ts';
import type { Steps } from '../base/steps.ts';
import { revisionKey, revisionKeys } from './backend/revision-key.ts';
import type { KeyIndex, RevisionPair, Slot } from './key-index.ts';

import { SLICE_BYTES_MAX } from './slice-size.ts';
import type { StorePorts } from './store-ports.ts';
import type { PinnedState } from './write-buffer.ts';

/** The source of unflushed rows: the live write buffer, or a pinned view of it. */
export type RowSource = Pick<PinnedState, 'row'>;

/** A put whose value has to be read from the backend. */
export interface Miss extends RevisionPair {
  readonly slot: Slot;
}

/** Values that a prefetch reads at once. */
const PREFETCH_ROWS = 128;
/**
 * The fraction of the cache that one prefetch may fill, so that it does not evict its own values.
 */
const PREFETCH_SHARE = 1 / 4;

/** The memory for prefetched past rows, in proportion to the cache. */
const PAST_SHARE = 1 / 16;
const PAST_ROW_OVERHEAD_BYTES = 300;

export class StoredValues {
  /** The reads from the backend that are in flight. */
  fetches = 0;
  readonly #ports: StorePorts;
  /** What the suspended write waits for. */
  #wanted: { readonly pairs: readonly RevisionPair[]; rows?: Uint8Array[] } | undefined;
  /** Prefetched rows that are not the newest of their keys, oldest first. */
  readonly #past = new Map<string, Uint8Array>();
  #pastBytes = 0;
  /** The rows of the last {@link load}, which may be too many or too long for the cache. */
  readonly #loaded = new Map<Slot, RevisionPair & { readonly row: Uint8Array }>();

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
    } else if (this.#past.size > 0) {
      const past = this.#past.get(nameOf(at));
      if (past !== undefined) return past;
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

  /** A view of a live slot's newest value. On a miss, caches the result of {@link fromDisk}. */
  newest(slot: Slot): Uint8Array {
    const { index, values } = this.#ports;
    const cached = values.view(slot);
    if (cached !== undefined) return cached;
    const at = { main: index.modMain(slot), sub: index.modSub(slot) };
    const encoded = this.#ports.buffer.row(at.main, at.sub)?.kv ?? this.fromDisk(slot, at);
    values.set(slot, encoded);
    return encoded;
  }

  /**
   * Caches a value that was read from the backend, if it is still the newest of its key. `isHot`
   * means a single-key read; other values are cached only if that evicts nothing.
   */
  keep(miss: Miss, encoded: Uint8Array, isHot: boolean): void {
    const { index, values } = this.#ports;
    if (!isHot && !values.accepts(encoded.length)) return;
    if (!isNewest(index, miss.slot, miss) || values.has(miss.slot)) return;
    values.set(miss.slot, encoded);
  }

  /** Reads the values that the next writes will need; undefined if all are in memory. */
  prefetch(
    { slots, past }: { readonly slots: Iterable<Slot>; readonly past: readonly Miss[] },
    shouldContinue: () => boolean,
  ): Promise<void> | undefined {
    const { index, buffer, values } = this.#ports;
    let bytesLeft = PREFETCH_SHARE * values.bytesMax;
    const wanted = new Set(this.#wanted?.pairs.map(nameOf));
    const misses = [...slots]
      .map((slot) => ({ slot, main: index.modMain(slot), sub: index.modSub(slot) }))
      .concat(past)
      .filter((miss) => this.inMemory(miss.slot, miss, buffer) === undefined)
      .filter((miss) => !wanted.has(nameOf(miss)))
      .filter((miss) => {
        const hasRoom = bytesLeft > 0;
        bytesLeft -= this.bytesOnDisk(miss.slot, miss);
        return hasRoom;
      });
    return misses.length === 0 ? undefined : this.#fetch(misses, shouldContinue);
  }

  async #fetch(misses: readonly Miss[], shouldContinue: () => boolean): Promise<void> {
    for (let at = 0; at < misses.length && shouldContinue(); at += PREFETCH_ROWS) {
      const step = misses.slice(at, at + PREFETCH_ROWS);
      await this.fromBackend(step, (i, row) => this.#keepPrefetched(step[i] as Miss, row));
    }
  }

  #keepPrefetched(miss: Miss, row: Uint8Array): void {
    if (isNewest(this.#ports.index, miss.slot, miss)) return this.keep(miss, row, true);
    if (this.#past.has(nameOf(miss))) return;
    this.#past.set(nameOf(miss), copyBytes(row));
    this.#pastBytes += row.length + PAST_ROW_OVERHEAD_BYTES;
    for (const [name, { length }] of this.#past) {
      if (this.#pastBytes <= PAST_SHARE * this.#ports.values.bytesMax) return;
      this.#past.delete(name);
      this.#pastBytes -= length + PAST_ROW_OVERHEAD_BYTES;
    }
  }

  /** Reads the KeyValues at `pairs` off the main thread, as one batch. See `Backend.visitRows`. */
  async fromBackend(
    pairs: readonly RevisionPair[],
    visit: ValueVisitor,
    view?: BackendView,
  ): Promise<void> {
    const isFound = pairs.map(() => false);
    const found: ValueVisitor = (at, row) => {
      isFound[at] = true;
      visit(at, row);
    };
    this.fetches++;
    try {
      await this.#ports.backend.visitRows(revisionKeys(pairs), found, view);
    } finally {
      this.fetches--;
    }
    if (isFound.includes(false)) missing(pairs[isFound.indexOf(false)]);
  }

  /** The slot's put that is visible at `revision`, if its value is neither in memory nor loaded. */
  missOf(slot: Slot, revision: Revision): Miss | undefined {
    const at = this.#ports.index.at(slot, revision);
    if (at === undefined) return undefined;
    const row = this.inMemory(slot, at, this.#ports.buffer) ?? this.#loadedRow(slot, at);
    return row === undefined ? { slot, main: at.main, sub: at.sub } : undefined;
  }

  /**
   * Suspends a write for one step, during which its caller awaits {@link fetchWanted}. For a caller
   * that does not, such as an offline tool, the next step blocks.
   */
  *read(pairs: readonly RevisionPair[]): Steps<Uint8Array[]> {
    this.#wanted = { pairs };
    yield;
    const { rows } = this.#wanted;
    this.#wanted = undefined;
    return rows ?? pairs.map((at) => this.#readSync(at));
  }

  /** Reads what the suspended write waits for; undefined if that is nothing. */
  fetchWanted(): Promise<unknown> | undefined {
    const wanted = this.#wanted;
    if (wanted === undefined) return undefined;
    const rows: Uint8Array[] = wanted.pairs.map(() => EMPTY_BYTES);
    return this.fromBackend(wanted.pairs, (at, row) => (rows[at] = retained(row))).then(
      () => (wanted.rows = rows),
    );
  }

  /** {@link read}s the values that `slots` had at `revision`, up to a slice's bytes, for {@link fromDisk}. */
  *load(slots: Iterable<Slot>, revision: Revision): Steps {
    this.#loaded.clear();
    const misses: Miss[] = [];
    let bytes = 0;
    for (const slot of slots) {
      const miss = this.missOf(slot, revision);
      if (miss === undefined) continue;
      misses.push(miss);
      bytes += this.bytesOnDisk(slot, miss);
      if (bytes >= SLICE_BYTES_MAX) break;
    }
    const rows = yield* this.read(misses);
    for (const [i, { slot, main, sub }] of misses.entries())
      this.#loaded.set(slot, { main, sub, row: rows[i] as Uint8Array });
  }

  /** The KeyValue at `at`, whose bytes never change. Blocks unless {@link load} has read it. */
  fromDisk(slot: Slot, at: RevisionPair): Uint8Array {
    return this.#loadedRow(slot, at) ?? this.#readSync(at);
  }

  #loadedRow(slot: Slot, { main, sub }: RevisionPair): Uint8Array | undefined {
    const loaded = this.#loaded.get(slot);
    return loaded?.main === main && loaded.sub === sub ? loaded.row : undefined;
  }

  #readSync(at: RevisionPair): Uint8Array {
    return this.#ports.backend.getSync(Bucket.key, revisionKey(at.main, at.sub)) ?? missing(at);
  }
}

function nameOf({ main, sub }: RevisionPair): string {
  return `${main}/${sub}`;
}

function isNewest(index: KeyIndex, slot: Slot, at: RevisionPair): boolean {
  return index.modMain(slot) === at.main && index.modSub(slot) === at.sub;
}

function missing(at: RevisionPair | undefined): never {
  const where = at === undefined ? 'unknown' : nameOf(at);
  throw new BackendError(
    'BACKEND_CORRUPT',
    `revision ${where} is in the key index, but missing from the backend`,
  );
}
