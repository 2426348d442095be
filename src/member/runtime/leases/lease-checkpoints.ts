/**
 * Replicates the remaining TTLs of leases, so that a new leader does not restart them from the full
 * TTL. A renewal clears the lease's checkpoint.
 */
import type { LeaseId } from '../../../base/ids.ts';
import type { Clock } from '../../../base/ports/clock.ts';
import type { Lessor } from '../../../lease/index.ts';
import type { LeaseCheckpoint } from '../../../pb/index.ts';
import type { Writes } from '../writes/writes.ts';

/** Maximum number of checkpoints in one raft entry, as in etcd. */
const CHECKPOINTS_PER_ENTRY = 1000;
/** Maximum number of entries that one `loop` call proposes, as in etcd. */
const ENTRIES_PER_LOOP = 500;

export interface LeaseCheckpointsPorts {
  readonly state: { readonly lessor: Lessor };
  readonly clock: Clock;
  readonly writes: Pick<Writes, 'proposeAsLeader'>;
}

export class LeaseCheckpoints {
  readonly #ports: LeaseCheckpointsPorts;
  /** The leases whose checkpoints are proposed, but not applied yet. */
  #inFlight: ReadonlySet<LeaseId> = new Set();

  constructor(ports: LeaseCheckpointsPorts) {
    this.#ports = ports;
  }

  /** Proposes the due checkpoints. Called with each lease expiry check; a no-op on followers. */
  loop(): void {
    if (this.#inFlight.size === 0) this.#proposeDue(ENTRIES_PER_LOOP);
  }

  /**
   * Clears the checkpoint of `lease`, which the leader must do before renewing it. Calls `done`
   * once no checkpoint is left, or with the proposal's error.
   */
  reset(lease: LeaseId, done: (error?: Error) => void): void {
    // A checkpoint in flight must be cleared too, or it would take effect after the renewal.
    if (!this.#ports.state.lessor.isCheckpointed(lease) && !this.#inFlight.has(lease)) {
      done();
      return;
    }
    this.#propose([{ ID: lease, remainingTTL: 0 }], (error) => {
      if (error === undefined) this.reset(lease, done);
      else done(error);
    });
  }

  #proposeDue(entriesMax: number): void {
    const { state, clock } = this.#ports;
    const due = state.lessor.dueCheckpoints(clock.monotonicMs(), CHECKPOINTS_PER_ENTRY);
    if (due.length === 0) return;
    this.#inFlight = new Set(due.map(({ ID }) => ID));
    this.#propose(due, (error) => {
      this.#inFlight = new Set();
      const isMore = due.length === CHECKPOINTS_PER_ENTRY && entriesMax > 1;
      if (error === undefined && isMore) this.#proposeDue(entriesMax - 1);
    });
  }

  #propose(checkpoints: LeaseCheckpoint[], done: (error?: Error) => void): void {
    const { writes } = this.#ports;
    writes.proposeAsLeader('leaseCheckpoint', { checkpoints }, ({ error }) => done(error));
  }
}
