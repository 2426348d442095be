/** Revokes expired leases. The leader proposes the revocations, at a bounded rate. */

import { assert } from '../../../base/assert.ts';
import type { LeaseId } from '../../../base/ids.ts';
import type { Clock } from '../../../base/ports/clock.ts';
import type { Lessor } from '../../../lease/index.ts';

/** Maximum number of expired leases that one `loop` call picks up, as in etcd. */
const EXPIRED_PER_LOOP = 500;
/**
 * The normal limit of concurrent revocations, as in etcd, so that client writes are not starved.
 */
const REVOKES_IN_FLIGHT = 16;
/**
 * The concurrency limit for revocations left over from the previous loop. It allows the full rate
 * up to a commit latency of 2 s, where 16 at a time would expire only 8 leases a second.
 */
const OVERDUE_REVOKES_IN_FLIGHT = 2000;

/** Time between two calls of {@link LeaseExpiry.loop}. */
export const EXPIRY_LOOP_MS = 500;

export interface LeaseExpiryPorts {
  readonly state: { readonly lessor: Lessor };
  readonly clock: Clock;
  /** Proposes to revoke a lease; `done` is called when that has been applied or has failed. */
  revoke(lease: LeaseId, done: () => void): void;
}

export class LeaseExpiry {
  readonly #ports: LeaseExpiryPorts;
  /** Leases of this loop that are still to be revoked. */
  #expired: LeaseId[] = [];
  #inFlight = 0;

  constructor(ports: LeaseExpiryPorts) {
    this.#ports = ports;
  }

  /** To be called every {@link EXPIRY_LOOP_MS}; does nothing on a member that does not lead. */
  loop(): void {
    const { state, clock } = this.#ports;
    if (!state.lessor.isPrimary) {
      this.#expired = [];
      return;
    }
    // Finish the previous batch first. The lessor reports a lease again if its revocation fails.
    this.#revokeNext(OVERDUE_REVOKES_IN_FLIGHT);
    if (this.#expired.length > 0) return;
    this.#expired = state.lessor.expired(clock.monotonicMs(), EXPIRED_PER_LOOP);
    this.#revokeNext();
  }

  #revokeNext(inFlightMax = REVOKES_IN_FLIGHT): void {
    const { state, clock } = this.#ports;
    while (this.#inFlight < inFlightMax) {
      const lease = this.#expired.shift();
      if (lease === undefined) return;
      // While it waited, a new term may have extended the lease, or its ID may have been reused.
      if (!state.lessor.isExpired(lease, clock.monotonicMs())) continue;
      this.#inFlight += 1;
      this.#ports.revoke(lease, () => {
        assert(this.#inFlight > 0, 'NODE-I5: a revocation must not complete twice');
        this.#inFlight -= 1;
        this.#revokeNext();
      });
    }
  }
}
