/**
 * Reclaims the disk space of removed rows, one range of revisions at a time. Steps are kept small
 * because each one delays the backend's own background work, which in turn can stall writes.
 */
import {
  type Backend,
  type BackendError,
  type BackendPosition,
  Bucket,
  type GarbageScope,
  isNoSpace,
} from '../base/ports/backend.ts';
import { revisionKey } from './backend/revision-key.ts';
import { MvccError } from './errors.ts';
import type { RevisionState } from './revision-state.ts';
import type { StoreTask } from './store-ports.ts';
import type { WriteBuffer } from './write-buffer.ts';

/** Bytes on disk that one step covers, assuming that revisions are of similar size. */
export const DEFRAGMENT_STEP_BYTES: number = 64 * 1024 * 1024;

export interface DefragmenterPorts {
  readonly backend: Pick<Backend, 'sizeBytes' | 'compact'>;
  readonly buffer: Pick<WriteBuffer, 'flush'>;
}

export class Defragmenter {
  task: StoreTask | undefined;
  readonly #ports: DefragmenterPorts;
  readonly #revisions: RevisionState;
  #running: Promise<void> | undefined;
  /** The defragmentation that starts when `#running` has finished. */
  #following: Promise<void> | undefined;
  #followingScope: GarbageScope = 'worthwhile';
  #isClosed = false;

  constructor(ports: DefragmenterPorts, revisions: RevisionState) {
    this.#ports = ports;
    this.#revisions = revisions;
  }

  /**
   * Resolves when a defragmentation that started after this call has finished. Calls made while one
   * is in progress share the next, with the widest of their scopes. Rejects with MVCC_CLOSED if the
   * store closes, or with BackendError.
   */
  run(scope: GarbageScope = 'all'): Promise<void> {
    if (this.#following === undefined || scope === 'all') this.#followingScope = scope;
    this.#following ??= this.#runFollowing();
    return this.#following;
  }

  /** Stops after the current step. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.allSettled([this.#running, this.#following]);
  }

  async #runFollowing(): Promise<void> {
    await Promise.allSettled([this.#running]);
    this.#running = this.#following;
    this.#following = undefined;
    try {
      await this.#steps(this.#followingScope);
    } finally {
      this.#running = undefined;
      this.task = undefined;
    }
  }

  async #steps(scope: GarbageScope): Promise<void> {
    const { backend, buffer } = this.#ports;
    this.#assertOpen();
    // A compaction's deletes must be on disk before their space can be reclaimed.
    await buffer.flush();
    const bytes = await backend.sizeBytes();
    const { current } = this.#revisions;
    const count = Math.min(Math.ceil(bytes / DEFRAGMENT_STEP_BYTES) || 1, current);
    const boundary = (step: number): BackendPosition => {
      return { bucket: Bucket.key, key: revisionKey(Math.floor((current * step) / count), 0) };
    };
    let noSpace: BackendError | undefined;
    for (let step = 0; step < count; step++) {
      this.#assertOpen();
      this.task = { kind: 'defragmentation', done: step, total: count };
      // The other buckets are small, and are covered by the first and the last step.
      const span = {
        from: step > 0 ? boundary(step) : undefined,
        to: step < count - 1 ? boundary(step + 1) : undefined,
      };
      try {
        await backend.compact(span, scope);
      } catch (error) {
        if (!isNoSpace(error)) throw error;
        // Continue: later steps may need less space, and free enough for this one to succeed next
        // time.
        noSpace = error;
      }
    }
    if (noSpace !== undefined) throw noSpace;
  }

  #assertOpen(): void {
    if (this.#isClosed) throw new MvccError('MVCC_CLOSED', 'the store is closing');
  }
}
