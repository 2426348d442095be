/**
 * When the primary has to tell the other members how long its leases have left. Each long lease has
 * its turn every {@link CHECKPOINT_INTERVAL_S}, so whichever had its last turn first is due first.
 */
import type { LeaseId } from '../base/ids.ts';
import type { LeaseCheckpoint } from '../pb/index.ts';

/** Time between two checkpoints of a lease, as in etcd; a lease that is no longer has none. */
export const CHECKPOINT_INTERVAL_S = 300;

interface Scheduled {
  readonly id: LeaseId;
  readonly ttlS: number;
  readonly expiryMs: number;
}

export class CheckpointSchedule<Lease extends Scheduled> {
  /** When each lease is due. A new entry comes last, so the order is that of the times. */
  readonly #dueMs = new Map<Lease, number>();

  /** Puts a lease in that is not there, unless it is too short. */
  add(lease: Lease, nowMs: number): void {
    if (lease.ttlS <= CHECKPOINT_INTERVAL_S) return;
    this.#dueMs.set(lease, nowMs + CHECKPOINT_INTERVAL_S * 1000);
  }

  remove(lease: Lease): void {
    this.#dueMs.delete(lease);
  }

  /**
   * The time left of the leases that are due, at most `leasesMax` of them; they are due again after
   * the interval. Leaves out those that have just been renewed, or are over.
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
