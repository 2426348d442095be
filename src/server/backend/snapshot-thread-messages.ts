/** The messages between {@link ThreadSnapshot} and its thread. */
import type { ResourceLimits } from 'node:worker_threads';
import type { BackendErrorCode } from '../../base/ports/backend.ts';
import type { SnapshotFormat } from '../../base/ports/peer-transport.ts';
import type { Membership } from '../cluster/stored-membership.ts';
import type { SnapshotErrorCode } from '../snapshot/snapshot-error.ts';
import type { SnapshotFacts } from '../snapshot/snapshot-facts.ts';
import { SNAPSHOT_CHUNK_BYTES, SNAPSHOT_CHUNKS_KEPT } from '../snapshot/state-snapshot.ts';

/** Added to the niceness of a thread that nobody waits for, so that the main thread goes first. */
export const SNAPSHOT_THREAD_NICENESS = 5;
/**
 * Size of the thread's heap. Rows and pages lie outside of the heap, but V8 counts them as its
 * garbage: with a small heap the thread would collect more than it reads.
 */
export const SNAPSHOT_THREAD_LIMITS: ResourceLimits = {
  maxOldGenerationSizeMb: 256,
  maxYoungGenerationSizeMb: 48,
};

/** Handed to the thread at its start. */
export interface SnapshotThreadData {
  /** The folder of the backend, which the main thread has open. */
  readonly folder: string;
  readonly format: SnapshotFormat;
}

/**
 * The size of a message with bytes of the snapshot: many chunks, as one message for each would cost
 * more than the chunk itself. Its memory goes back to the thread when the next part was handed on.
 */
export const PART_BYTES: number = SNAPSHOT_CHUNKS_KEPT * SNAPSHOT_CHUNK_BYTES;
/** How many parts the thread sends before it waits for one to be given back. */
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
