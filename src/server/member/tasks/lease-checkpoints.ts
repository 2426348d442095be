/**
 * Tells the cluster how long its leases have left, so that a new leader goes on from there, and takes
 * that back when a lease is renewed.
 */
import type { LeaseId } from '../../../base/ids.ts';
import type { Clock } from '../../../base/ports/clock.ts';
import type { Lessor } from '../../../lease/index.ts';
import type { LeaseCheckpoint } from '../../../pb/index.ts';
import type { Proposals } from '../node/proposals.ts';

/** Leases in one entry of the log, as in etcd. */
const CHECKPOINTS_PER_ENTRY = 1000;
/** Entries that one loop makes, as in etcd; more leases wait for the next loop. */
const ENTRIES_PER_LOOP = 500;

export interface LeaseCheckpointsPorts {
  readonly member: { readonly lessor: Lessor };
  readonly clock: Clock;
  readonly proposals: Pick<Proposals, 'proposeAsLeader'>;
}

export class LeaseCheckpoints {
  readonly #ports: LeaseCheckpointsPorts;
  /** Leases in the entry that is under way. */
  #underWay: ReadonlySet<LeaseId> = new Set();

  constructor(ports: LeaseCheckpointsPorts) {
    this.#ports = ports;
  }

  /** To be called with each loop of the leases' expiry; does nothing on a member that does not lead. */
  loop(): void {
    if (this.#underWay.size === 0) this.#proposeDue(ENTRIES_PER_LOOP);
  }

  /**
   * To be called before the leader renews a lease: `done` is called when the cluster does not count on
   * less than its whole time any more, or with the error for which that is not so.
   */
  reset(lease: LeaseId, done: (error?: Error) => void): void {
    // A checkpoint that is under way was made before the renewal, and would outlive it.
    if (!this.#ports.member.lessor.isCheckpointed(lease) && !this.#underWay.has(lease)) {
      done();
      return;
    }
    this.#propose([{ ID: lease, remainingTTL: 0 }], (error) => {
      if (error === undefined) this.reset(lease, done);
      else done(error);
    });
  }

  #proposeDue(entriesMax: number): void {
    const { member, clock } = this.#ports;
    const due = member.lessor.dueCheckpoints(clock.monotonicMs(), CHECKPOINTS_PER_ENTRY);
    if (due.length === 0) return;
    this.#underWay = new Set(due.map(({ ID }) => ID));
    this.#propose(due, (error) => {
      this.#underWay = new Set();
      const isMore = due.length === CHECKPOINTS_PER_ENTRY && entriesMax > 1;
      if (error === undefined && isMore) this.#proposeDue(entriesMax - 1);
    });
  }

  #propose(checkpoints: LeaseCheckpoint[], done: (error?: Error) => void): void {
    const { proposals } = this.#ports;
    proposals.proposeAsLeader('leaseCheckpoint', { checkpoints }, ({ error }) => done(error));
  }
}
