/** The summaries of the state after each of the most recently applied entries. */
import type { LogIndex, Revision } from '../../../base/ids.ts';
import type { Store } from '../../../mvcc/index.ts';

/**
 * A cheap fingerprint of the state, which is equal on all members that have applied the same
 * entries. The field names are on the wire.
 */
export interface Summary {
  readonly revision: Revision;
  readonly keys: number;
  /** See `KeyIndex.liveDigest`. */
  readonly digest: number;
}

/**
 * The number of summaries that are kept, in 1 MiB. A member that lags by more entries is compared
 * only after it has caught up.
 */
export const SUMMARIES_MAX = 65_536;

export class SummaryHistory {
  /** The last applied entry. */
  lastIndex: LogIndex = 0;
  #firstIndex: LogIndex = Infinity;
  readonly #revisions = new Float64Array(SUMMARIES_MAX);
  readonly #keys = new Uint32Array(SUMMARIES_MAX);
  readonly #digests = new Uint32Array(SUMMARIES_MAX);

  /** Forgets all summaries. To be called when the state is replaced. */
  clear(): void {
    this.#firstIndex = Infinity;
  }

  /** To be called after each entry. `store` must not be in the middle of a sliced write. */
  add(index: LogIndex, store: Pick<Store, 'currentRevision' | 'keyCount' | 'keyDigest'>): void {
    if (index !== this.lastIndex + 1 || index < this.#firstIndex) this.#firstIndex = index;
    this.lastIndex = index;
    const at = index % SUMMARIES_MAX;
    this.#revisions[at] = store.currentRevision;
    this.#keys[at] = store.keyCount;
    this.#digests[at] = store.keyDigest;
  }

  at(index: LogIndex): Summary | undefined {
    const oldest = Math.max(this.#firstIndex, this.lastIndex - SUMMARIES_MAX + 1);
    if (!Number.isInteger(index) || index < oldest || index > this.lastIndex) return undefined;
    const at = index % SUMMARIES_MAX;
    return {
      revision: this.#revisions[at] as number,
      keys: this.#keys[at] as number,
      digest: this.#digests[at] as number,
    };
  }
}
