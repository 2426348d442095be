/**
 * Tells which rows a compaction at a revision keeps, by asking the index row by row: a set of them,
 * as etcd builds it, would be an object per key.
 *
 * The answers stay the same for as long as a scan takes, whatever is written or compacted
 * meanwhile: the index answers for a revision that is written and not below the floor never change,
 * and a compaction above the revision waits until the scan has ended (`hasReadBelow`).
 */

import type { Revision } from '../../base/ids.ts';
import { BackendError } from '../../base/ports/backend.ts';
import { WireError } from '../../pb/index.ts';
import { storedKey } from '../backend/stored-key.ts';
import { type KeyIndex, NO_SLOT } from '../key-index.ts';
import type { KeyRow } from './kv-hash.ts';

export class KeptRows {
  readonly #index: KeyIndex;
  readonly #revision: Revision;

  /** `revision` is neither above the current one nor below the floor. */
  constructor(index: KeyIndex, revision: Revision) {
    this.#index = index;
    this.#revision = revision;
  }

  /** Whether the row is what its key holds at the revision; no tombstone is. */
  isLive(row: KeyRow): boolean {
    if (row.tombstone) return false;
    const key = keyOf(row);
    // The row that `--bump-revision` leaves: etcd's index has it, ours need not.
    if (key.length === 0) return true;
    const slot = this.#index.find(key);
    const at = slot === NO_SLOT ? undefined : this.#index.at(slot, this.#revision);
    return at !== undefined && at.main === row.main && at.sub === row.sub;
  }

  /** Whether a compaction leaves the row on disk: live ones, and tombstones at its very floor. */
  isLeft(row: KeyRow): boolean {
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
