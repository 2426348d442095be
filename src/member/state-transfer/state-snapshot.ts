/**
 * A point-in-time snapshot of a member's state, as a bbolt file or a row stream. It is streamed
 * while the member keeps serving, and never held completely in memory or on disk.
 */
import type { Backend } from '../../base/ports/backend.ts';
import type { SnapshotFormat } from '../../base/ports/peer-transport.ts';
import type { Membership } from '../cluster/stored-membership.ts';
import type { SnapshotFacts } from './snapshot-facts.ts';

/**
 * The chunk size for a bbolt file, as in etcd's messages; the last chunk may be shorter. Row stream
 * chunks may be longer, and are valid only until the next one is requested.
 */
export const SNAPSHOT_CHUNK_BYTES: number = 32 * 1024;

/** A chunk's buffer may be reused once this many further chunks have been requested. */
export const SNAPSHOT_CHUNKS_KEPT = 16;

export interface StateSnapshot {
  readonly facts: SnapshotFacts;
  /** Length of a bbolt file. 0 for a row stream, which is not measured. */
  readonly sizeBytes: number;
  /** The cluster membership at the snapshot's index. */
  readonly membership: Membership;
  /** All bytes in order; see {@link SNAPSHOT_CHUNK_BYTES} and {@link SNAPSHOT_CHUNKS_KEPT}. */
  chunks(): AsyncIterable<Uint8Array>;
  /** SHA-256 of a bbolt file, or the checksum that ends a row stream, once all chunks were read. */
  digest(): Uint8Array;
  /** Releases the pinned view. Must not be called while a chunk is being awaited. */
  close(): Promise<void>;
}

/**
 * Pins the state of a backend; the snapshot has all that was committed before the call.
 * Rejects with BackendError, and with SnapshotError when nothing has been applied yet.
 */
export type TakeSnapshot = (backend: Backend, format: SnapshotFormat) => Promise<StateSnapshot>;
