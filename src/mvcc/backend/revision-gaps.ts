/**
 * Checks that no revision is missing, at a start and when watchers read history: every transaction
 * that changed something took the next main revision and left a row, and compaction only removes
 * rows at or below its floor. So above the floor no main revision is left out.
 */
import { assert } from '../../base/assert.ts';
import type { Revision } from '../../base/ids.ts';
import { BackendError } from '../../base/ports/backend.ts';
import { REVISION_EMPTY } from '../revision-state.ts';

export class RevisionGaps {
  #last: Revision;

  /** `floor`: the higher of scheduledCompactRev and finishedCompactRev, undefined without both. */
  constructor(floor: Revision | undefined) {
    this.#last = Math.max(floor ?? 0, REVISION_EMPTY);
  }

  /** Takes the rows of bucket `key` in order; throws BACKEND_CORRUPT at a gap above the floor. */
  accept(main: Revision): void {
    if (main <= this.#last) return;
    if (main !== this.#last + 1) {
      throw new BackendError(
        'BACKEND_CORRUPT',
        `the backend is incomplete: revision ${this.#last + 1} is missing before revision ${main}`,
      );
    }
    this.#last = main;
  }

  checkInvariants(): void {
    assert(this.#last >= REVISION_EMPTY, 'the last revision is one a store can have');
  }
}
