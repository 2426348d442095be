/**
 * A member's state as a bbolt file or as a row stream, made while the member keeps serving:
 * all of it is of one moment, and none of it is ever in memory or on disk as a whole.
 */
import type { Backend } from '../../base/ports/backend.ts';
import type { SnapshotFormat } from '../../base/ports/peer-transport.ts';
import type { Membership } from '../cluster/stored-membership.ts';
import type { SnapshotFacts } from './snapshot-facts.ts';

/**
 * Length of the chunks of a bbolt file, but for the last one: as much as etcd sends in a message.
 * Those of a row stream may be longer, and are valid only until the next one is requested.
 */
export const SNAPSHOT_CHUNK_BYTES: number = 32 * 1024;

/**
 * Number of pieces that keep their bytes: one may be overwritten when so many more were asked for.
 */
export const SNAPSHOT_CHUNKS_KEPT = 16;

export interface StateSnapshot {
  readonly facts: SnapshotFacts;
  /** Length of a bbolt file. 0 for a row stream, which is not measured. */
  readonly sizeBytes: number;
  /** The members of the cluster at that moment. */
  readonly membership: Membership;
  /** All bytes in order; see {@link SNAPSHOT_CHUNK_BYTES} and {@link SNAPSHOT_CHUNKS_KEPT}. */
  chunks(): AsyncIterable<Uint8Array>;
  /** SHA-256 of a bbolt file, or the checksum that ends a row stream, once all chunks were read. */
  digest(): Uint8Array;
  /** Releases the state; must not be called while the next chunk is being waited for. */
  close(): Promise<void>;
}

/**
 * Pins the state of a backend; the snapshot has all that was committed before the call.
 * Rejects with BackendError, and with SnapshotError when nothing has been applied yet.
 */
export type TakeSnapshot = (backend: Backend, format: SnapshotFormat) => Promise<StateSnapshot>;
