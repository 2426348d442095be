/**
 * Determines which rows a compaction at a revision keeps, by querying the index. etcd
 * builds a set of them, which here would cost an object per key.
 *
 * The results are stable during a scan, despite concurrent writes and compactions: index lookups at
 * a committed, uncompacted revision never change, and a compaction above that revision waits for
 * the scan (`hasReadBelow`).
 */

import type { Revision } from '../../base/ids.ts';
import { BackendError } from '../../base/ports/backend.ts';
import { WireError } from '../../pb/index.ts';
import { storedKey } from '../backend/stored-key.ts';
import { type KeyIndex, NO_SLOT } from '../key-index.ts';
import type { KeyRow } from './kv-hash.ts';
import type { SupersededFilter } from './superseded-filter.ts';

export class KeptRows {
  readonly #index: KeyIndex;
  readonly #revision: Revision;
  readonly #superseded: SupersededFilter | undefined;
  readonly #liveKeyless: Revision | undefined;

  /**
   * `revision` must be between the compact revision and the current revision, inclusive. Without
   * `superseded`, every row is looked up.
   */
  constructor(index: KeyIndex, revision: Revision, superseded?: SupersededFilter) {
    this.#superseded = superseded;
    this.#index = index;
    this.#revision = revision;
    this.#liveKeyless = index.keylessRevisions.findLast((main) => main <= revision);
  }

  /** Whether the row is its key's value at the revision. False for tombstones. */
  isLive(row: KeyRow): boolean {
    if (row.tombstone) return false;
    // etcd indexes the empty rows of `--bump-revision` as one key, so each supersedes the previous.
    if (row.value.length === 0) return row.main === this.#liveKeyless;
    if (this.#superseded?.mayHave(row) === false) return true;
    const key = keyOf(row);
    // The index has no entry for a row without a key, so nothing shows that it may be removed.
    if (key.length === 0) return true;
    const slot = this.#index.find(key);
    const at = slot === NO_SLOT ? undefined : this.#index.at(slot, this.#revision);
    return at !== undefined && at.main === row.main && at.sub === row.sub;
  }

  /** Whether a compaction keeps the row: it is live, or a tombstone at exactly the revision. */
  isKept(row: KeyRow): boolean {
    return (row.tombstone && row.main === this.#revision) || this.isLive(row);
  }
}

function keyOf({ main, sub, value }: KeyRow): Uint8Array {
  try {
    return storedKey(value);
  } catch (error) {
    if (!(error instanceof WireError)) throw error;
    throw new BackendError(
      'BACKEND_CORRUPT',
      `failed to decode the KeyValue stored at revision ${main}/${sub}`,
    );
  }
}
