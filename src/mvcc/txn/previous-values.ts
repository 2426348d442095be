/**
 * The values from before a write, which its operations and its watchers need. An operation that meets
 * a miss changes nothing. Its caller runs the steps of a fetch, and then repeats it.
 */
import type { Steps } from '../../base/steps.ts';
import type { PutRequest } from '../../pb/index.ts';
import { NO_SLOT, type Slot } from '../key-index.ts';
import type { RevisionState } from '../revision-state.ts';
import { SLICE_BYTES_MAX } from '../slice-size.ts';
import type { StorePorts } from '../store-ports.ts';
import type { Put, StoredValues } from '../stored-values.ts';

/** A key that a write will change or read. Unless it `needsValue`, only a watcher with `prev_kv` can. */
export type NamedKey = readonly [key: Uint8Array, needsValue: boolean];

/** The most keys that one prefetch examines, which bounds its time. */
export const PREFETCH_KEYS_MAX = 4096;
/** The fraction of the cache that one prefetch may fill, so that it does not evict its own values. */
const PREFETCH_SHARE = 1 / 4;

/** Whether the put itself reads the key's value. */
export function readsPrevious(
  { ignoreValue, ignoreLease, prevKv }: PutRequest,
  isAwaited: boolean,
): boolean {
  return ignoreValue || ignoreLease || (prevKv && isAwaited);
}

export class PreviousValues {
  readonly #ports: StorePorts;
  readonly #values: StoredValues;
  readonly #revisions: RevisionState;
  /** The rows of the last fetch, which may be too many or too long for the cache. */
  #fetched = new Map<Slot, { readonly main: number; readonly row: Uint8Array }>();

  constructor(ports: StorePorts, values: StoredValues, revisions: RevisionState) {
    this.#ports = ports;
    this.#values = values;
    this.#revisions = revisions;
  }

  /** The lent row of `put`; undefined for a miss. */
  row(put: Put): Uint8Array | undefined {
    const fetched = this.#fetched.get(put.slot);
    return fetched?.main === put.main ? fetched.row : this.#values.read(put);
  }

  /** After a miss of an operation on `key`. */
  fetchKey(key: Uint8Array): Steps {
    return this.fetch([this.#ports.index.find(key)], true);
  }

  /** After a miss for the first of `slots`. The others follow, so a slice of them is fetched too. */
  *fetch(slots: readonly Slot[], needsValues: boolean): Steps {
    const { index } = this.#ports;
    const needed = needsValues
      ? slots
      : slots.filter((slot, at) => at === 0 || this.#isWatched(index.key(slot)));
    const misses = this.#misses(needed, SLICE_BYTES_MAX);
    const rows = yield* this.#values.fetchForWrite(misses);
    this.#fetched = new Map(
      misses.map(({ slot, main }, at) => [slot, { main, row: rows[at] as Uint8Array }]),
    );
  }

  /** Fetches values for later writes into the cache; undefined if all are in memory. */
  prefetch(keys: Iterable<NamedKey>): Promise<void> | undefined {
    const slots = new Set<Slot>();
    let keysLeft = PREFETCH_KEYS_MAX;
    for (const [key, needsValue] of keys) {
      if (needsValue || this.#isWatched(key)) slots.add(this.#ports.index.find(key));
      if (--keysLeft === 0) break;
    }
    slots.delete(NO_SLOT);
    for (const { slot } of this.#values.wanted) slots.delete(slot);
    const misses = this.#misses(slots, PREFETCH_SHARE * this.#ports.values.bytesMax);
    if (misses.length === 0) return undefined;
    return this.#values.fetch(misses, true).then((rows) => {
      for (const [at, row] of rows.entries()) this.#values.keep(misses[at] as Put, row, true);
    });
  }

  /** The current puts of `slots` that are not in memory, up to the one that reaches `bytesMax`. */
  #misses(slots: Iterable<Slot>, bytesMax: number): Put[] {
    const misses: Put[] = [];
    let bytes = 0;
    for (const slot of slots) {
      const put = this.#values.putAt(slot, this.#revisions.current);
      if (put === undefined || this.#values.inMemory(put) !== undefined) continue;
      misses.push(put);
      bytes += this.#ports.index.rowBytesAt(slot, put.main);
      if (bytes >= bytesMax) break;
    }
    return misses;
  }

  #isWatched(key: Uint8Array): boolean {
    return this.#ports.sink.interest(key) === 'event-with-prev';
  }
}
