/** For each lease, the client that has last renewed it through this member. */
import type { LeaseId } from '../../base/ids.ts';
import type { Call } from '../../grpc/index.ts';
import type { MemberView } from '../runtime/member-view.ts';

export interface Renewer {
  readonly connection: string | undefined;
  readonly peer: string;
  readonly user: string | undefined;
  readonly ttlS: number;
  /** Monotonic. */
  renewedMs: number;
}

const SWEPT_SIZE_MIN = 1024;

export class LeaseRenewers {
  readonly #member: Pick<MemberView, 'lessor' | 'clock'>;
  readonly #byLease = new Map<LeaseId, Renewer>();
  /** Leases that are gone are removed at this size, so the map grows only with those that exist. */
  #sweptSize = SWEPT_SIZE_MIN;

  constructor(member: Pick<MemberView, 'lessor' | 'clock'>) {
    this.#member = member;
  }

  /** Returns whether another connection, or none, had renewed the lease before. */
  note({ connection, peer, user }: Call, id: LeaseId, ttlS: number): boolean {
    const renewedMs = this.#member.clock.monotonicMs();
    const known = this.#byLease.get(id);
    if (known !== undefined && known.connection === connection && known.peer === peer) {
      known.renewedMs = renewedMs;
      return false;
    }
    if (this.#byLease.size >= this.#sweptSize) this.#sweep();
    this.#byLease.set(id, { connection, peer, user, ttlS, renewedMs });
    return true;
  }

  get all(): ReadonlyMap<LeaseId, Renewer> {
    this.#sweep();
    return this.#byLease;
  }

  #sweep(): void {
    for (const id of this.#byLease.keys())
      if (!this.#member.lessor.exists(id)) this.#byLease.delete(id);
    this.#sweptSize = Math.max(SWEPT_SIZE_MIN, 2 * this.#byLease.size);
  }
}
