/**
 * Every range and read-only txn has this form. `collect` finds in the index which rows the next slice needs.
 * The caller fetches the `misses` as one batch, and passes each to `settle`. Neither method waits.
 */

import type { Steps } from '../../base/steps.ts';
import type { RevisionPair } from '../key-index.ts';
import type { RowSource } from '../stored-values.ts';

export interface ScanPart {
  /** Whether everything is collected and settled. */
  readonly isDone: boolean;
  /** The revisions in this slice whose values are not in memory. */
  readonly misses: readonly RevisionPair[];
  /** The size of a slice that has misses, including their values. */
  readonly sliceBytes: number;
  /** Bytes of the response's rows so far. */
  readonly bytes: number;
  /** Those of them that remain in memory. */
  readonly bytesHeld: number;
  /** Looks up unflushed rows in `rows`. The slice ends with the row that reaches `bytesMax`. */
  collect(rows: RowSource, bytesMax: number): void;
  /**
   * Supplies the value of `misses[at]`, valid during the call. Any order works, and theirs needs the
   * fewest copies. After the last one, `misses` is empty.
   */
  settle(at: number, row: Uint8Array): void;
  /** Passes the collected rows to the response's spool. After that the scan cannot be restarted. */
  offerRows(): void;
}

/** The scan of a whole request. Construct it in the turn whose state it reads. */
export interface Scan<Response> extends ScanPart {
  /** Whether it reads one or a few single keys. */
  readonly isPoint: boolean;
  /** An upper bound for the rows of the response. */
  readonly rowsMax: number;
  /** Builds the response of a scan that is done. Each step is one slice. */
  respond(): Steps<Response>;
}
