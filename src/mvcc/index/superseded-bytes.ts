/**
 * How many bytes of bucket `key` a compaction at a given revision removes. A put is removable from
 * the revision that overwrites or deletes its key, and a tombstone from its own.
 */
import type { Revision } from '../../base/ids.ts';
import { storedRowBytes } from '../backend/revision-key.ts';

/** A step of the running total covers at most this share of the uncompacted history, plus a revision. */
const STEP_SHARE = 1 / 256;

/** `total` has the superseded rows up to the revision before the next step's `from`. */
interface Step {
  readonly from: Revision;
  total: number;
}

export class SupersededBytes {
  /** By ascending revision. The last step is still growing. */
  readonly #steps: Step[] = [];
  #last: Step = { from: 0, total: 0 };
  #revision: Revision = 0;
  /** The total at the last compaction, and the total at which the last step is full. */
  #compactedTotal = 0;
  #fullTotal = 0;

  /** Adds a row whose value has `valueBytes`. Revisions must not descend. */
  add(revision: Revision, valueBytes: number, isTombstone = false): void {
    const { total } = this.#last;
    if (total >= this.#fullTotal && revision > this.#revision) {
      this.#steps.push((this.#last = { from: revision, total }));
      this.#fullTotal = total + STEP_SHARE * (total - this.#compactedTotal);
    }
    this.#revision = revision;
    this.#last.total += storedRowBytes(valueBytes, isTombstone);
  }

  /**
   * The size of all rows so far that are removable at `revision`, rounded up to a step. Revisions
   * must ascend, since earlier steps are discarded.
   */
  compact(revision: Revision): number {
    const passed = this.#steps.findLastIndex(({ from }) => from <= revision);
    this.#compactedTotal = this.#steps[passed]?.total ?? 0;
    this.#steps.splice(0, Math.max(0, passed));
    // The last step was sized for a longer history.
    this.#fullTotal = 0;
    return this.#compactedTotal;
  }
}
