/** The messages between {@link ThreadSnapshot} and its thread. */
import type { ResourceLimits } from 'node:worker_threads';
import type { BackendErrorCode } from '../../base/ports/backend.ts';
import type { SnapshotFormat } from '../../base/ports/peer-transport.ts';
import type { Membership } from '../cluster/stored-membership.ts';
import type { SnapshotErrorCode } from '../snapshot/snapshot-error.ts';
import type { SnapshotFacts } from '../snapshot/snapshot-facts.ts';
import { SNAPSHOT_CHUNK_BYTES, SNAPSHOT_CHUNKS_KEPT } from '../snapshot/state-snapshot.ts';

/** Added to the niceness of a background thread, so that the main thread has priority. */
export const SNAPSHOT_THREAD_NICENESS = 5;
/**
 * The thread's heap limits. Rows and pages are off-heap, but V8 counts them when it schedules
 * garbage collection: with a small heap, the thread would spend more time on GC than on reading.
 */
export const SNAPSHOT_THREAD_LIMITS: ResourceLimits = {
  maxOldGenerationSizeMb: 256,
  maxYoungGenerationSizeMb: 48,
};

/** The thread's `workerData`. */
export interface SnapshotThreadData {
  /** The directory of the backend, which the main thread has open. */
  readonly directory: string;
  readonly format: SnapshotFormat;
}

/**
 * The size of a `part` message. It holds many chunks, since a message per chunk would cost more
 * than producing the chunk. Its buffer returns to the thread once the next part has been consumed.
 */
export const PART_BYTES: number = SNAPSHOT_CHUNKS_KEPT * SNAPSHOT_CHUNK_BYTES;
/** Backpressure: the number of parts that the thread may send without an acknowledgement. */
export const PARTS_AHEAD_MAX = 4;

/** Sent by the thread: `started`, `opened`, each `part`, `ended`. Nothing follows `failed`. */
export type SnapshotThreadMessage =
  | { readonly kind: 'started' }
  | {
      readonly kind: 'opened';
      readonly facts: SnapshotFacts;
      readonly membership: Membership;
      readonly sizeBytes: number;
    }
  | { readonly kind: 'part'; readonly bytes: Uint8Array }
  | { readonly kind: 'ended'; readonly digest: Uint8Array }
  | { readonly kind: 'failed'; readonly of: 'backend'; code: BackendErrorCode; text: string }
  | { readonly kind: 'failed'; readonly of: 'snapshot'; code: SnapshotErrorCode; text: string };
