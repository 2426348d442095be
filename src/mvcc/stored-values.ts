/**
 * The one reader of single rows: from the cache of newest values, the write buffer, or the page
 * cache. A row that is in none of them is a _miss_, for which the caller waits.
 *
 * A row that is returned at once is lent: it is valid until the next read or write. A fetched row
 * belongs to the caller.
 */

import type { Revision } from '../base/ids.ts';
import { BackendError, Bucket } from '../base/ports/backend.ts';
import type { Steps } from '../base/steps.ts';
import { revisionKey, writeRevisionKey } from './backend/revision-key.ts';
import type { RevisionPair, Slot } from './key-index.ts';
import type { StorePorts } from './store-ports.ts';

/** The put of a key at one revision. */
export interface Put extends RevisionPair {
  readonly slot: Slot;
}

/**
 * One in this many reads of single keys from the page cache may evict a cached value. A hot key
 * is soon cached, and other keys cause few evictions.
 */
const ADMISSION_INTERVAL = 8;

const scratchKey = revisionKey(0, 0);

export class StoredValues {
  /** The fetches that are in flight. */
  fetches = 0;
  readonly #ports: StorePorts;
  #hotReads = 0;
  /** What the suspended write waits for. */
  #wanted: { readonly puts: readonly Put[]; rows?: Uint8Array[] } | undefined;

  constructor(ports: StorePorts) {
    this.#ports = ports;
  }

  /** The slot's put that is visible at `revision`, if there is one. */
  putAt(slot: Slot, revision: Revision): Put | undefined {
    const at = this.#ports.index.at(slot, revision);
    return at && { slot, main: at.main, sub: at.sub };
  }

  isNewest({ slot, main, sub }: Put): boolean {
    const { index } = this.#ports;
    return index.modMain(slot) === main && index.modSub(slot) === sub;
  }

  /** The row, if finding it takes no system call. */
  inMemory(put: Put): Uint8Array | undefined {
    const { values, buffer } = this.#ports;
    const cached = this.isNewest(put) ? values.view(put.slot) : undefined;
    return cached ?? buffer.row(put.main, put.sub)?.kv;
  }

  /** The row, unless it is a miss. A client's read passes `isHot`: see {@link keep}. */
  read(put: Put, isHot?: boolean): Uint8Array | undefined {
    const inMemory = this.inMemory(put);
    if (inMemory !== undefined) return inMemory;
    writeRevisionKey(scratchKey, put.main, put.sub);
    const { backend, index } = this.#ports;
    const row = backend.residentRow(scratchKey, index.rowBytesAt(put.slot, put.main));
    if (row !== undefined && isHot !== undefined)
      this.keep(put, row, isHot && ++this.#hotReads % ADMISSION_INTERVAL === 0);
    return row;
  }

  /** Caches a row if it is still the newest of its key. Unless it `isHot`, that must evict nothing. */
  keep(put: Put, row: Uint8Array, isHot: boolean): void {
    const { values } = this.#ports;
    if (!isHot && !values.accepts(row.length)) return;
    if (this.isNewest(put) && !values.has(put.slot)) values.set(put.slot, row);
  }

  /**
   * Reads rows that are not in the write buffer off the main thread, as one batch. No compaction may
   * have been allowed to remove them.
   */
  async fetch(puts: readonly Put[], isUrgent = false): Promise<Uint8Array[]> {
    this.fetches++;
    try {
      const rows = await this.#ports.backend.getMany(Bucket.key, puts.map(keyOf), isUrgent);
      return rows.map((row, at) => row ?? missing(puts[at] as Put));
    } finally {
      this.fetches--;
    }
  }

  /**
   * Suspends a write for one step, during which its caller awaits {@link fetchWanted}. For a caller
   * that does not, such as an offline tool, the next step blocks.
   */
  *fetchForWrite(puts: readonly Put[]): Steps<Uint8Array[]> {
    this.#wanted = { puts };
    yield;
    const { rows } = this.#wanted;
    this.#wanted = undefined;
    const { backend } = this.#ports;
    return rows ?? puts.map((put) => backend.getSync(Bucket.key, keyOf(put)) ?? missing(put));
  }

  /** What the suspended write waits for. */
  get wanted(): readonly Put[] {
    return this.#wanted?.puts ?? [];
  }

  /** Fetches what the suspended write waits for; undefined if that is nothing. */
  fetchWanted(): Promise<unknown> | undefined {
    const wanted = this.#wanted;
    return wanted && this.fetch(wanted.puts, true).then((rows) => (wanted.rows = rows));
  }
}

function keyOf({ main, sub }: RevisionPair): Uint8Array {
  return revisionKey(main, sub);
}

function missing({ main, sub }: RevisionPair): never {
  const message = `revision ${main}/${sub} is in the key index, but missing from the backend`;
  throw new BackendError('BACKEND_CORRUPT', message);
}
