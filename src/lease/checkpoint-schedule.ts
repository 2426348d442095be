/**
 * Schedules lease checkpoints, by which the leader replicates the remaining TTLs. Each long lease
 * is due every {@link CHECKPOINT_INTERVAL_S}, so a FIFO queue is enough.
 */
import type { LeaseId } from '../base/ids.ts';
import type { LeaseCheckpoint } from '../pb/index.ts';

/** Time between two checkpoints of a lease, as in etcd. Only leases with a longer TTL get any. */
export const CHECKPOINT_INTERVAL_S = 300;

interface Scheduled {
  readonly id: LeaseId;
  readonly ttlS: number;
  readonly expiryMs: number;
}

export class CheckpointSchedule<Lease extends Scheduled> {
  /** When each lease is due. The Map's insertion order is also the order of the due times. */
  readonly #dueMs = new Map<Lease, number>();

  /** Schedules a lease, unless its TTL is too short. The lease must not be scheduled already. */
  add(lease: Lease, nowMs: number): void {
    if (lease.ttlS <= CHECKPOINT_INTERVAL_S) return;
    this.#dueMs.set(lease, nowMs + CHECKPOINT_INTERVAL_S * 1000);
  }

  remove(lease: Lease): void {
    this.#dueMs.delete(lease);
  }

  /**
   * Returns checkpoints for up to `leasesMax` due leases, and reschedules those leases. A lease
   * that was just renewed or has expired gets no checkpoint.
   */
  take(nowMs: number, leasesMax: number): LeaseCheckpoint[] {
    const taken: LeaseCheckpoint[] = [];
    for (const [lease, dueMs] of this.#dueMs) {
      if (dueMs > nowMs || taken.length === leasesMax) break;
      this.#dueMs.delete(lease);
      this.add(lease, nowMs);
      const remainingTTL = Math.ceil((lease.expiryMs - nowMs) / 1000);
      if (remainingTTL > 0 && remainingTTL < lease.ttlS) taken.push({ ID: lease.id, remainingTTL });
    }
    return taken;
  }
}
