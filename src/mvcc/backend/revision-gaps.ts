/**
 * Detects missing revisions, at startup and when watchers read history. Every txn that changes
 * something takes the next main revision and writes a row, and compaction removes only rows at or
 * below the compact revision. Above it, main revisions are therefore contiguous.
 */
import { assert } from '../../base/assert.ts';
import type { Revision } from '../../base/ids.ts';
import { BackendError } from '../../base/ports/backend.ts';
import { REVISION_EMPTY } from '../revision-state.ts';

export class RevisionGaps {
  #last: Revision;

  /** `compactRev`: the higher of scheduledCompactRev and finishedCompactRev, if either is set. */
  constructor(compactRev: Revision | undefined) {
    this.#last = Math.max(compactRev ?? 0, REVISION_EMPTY);
  }

  /** Call for each row in order. Throws BACKEND_CORRUPT at a gap above the compact revision. */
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
    assert(
      this.#last >= REVISION_EMPTY,
      'the last revision must be at least that of an empty store',
    );
  }
}
