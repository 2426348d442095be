/** Revokes leases one by one, and then tries to renew each at every member, healthy or sick. */
import { probeRevoked } from '../clients/revocation-probe.ts';
import { TimedClient } from './timed-client.ts';

const LEASES = 12;
/** Longer than any run. */
const TTL_S = 600;

export class LeaseRevoker extends TimedClient {
  readonly #leases: bigint[] = [];

  /** Grants the leases in advance: a sick member may never apply a later grant. */
  prepare(): void {
    for (let n = 0; n < LEASES; n++) this.grant(TTL_S, ({ lease }) => this.#leases.push(lease));
  }

  protected act(): void {
    const lease = this.#leases.pop();
    if (lease === undefined) return;
    const { leases } = this.ports.seen;
    leases.push({ lease, kind: 'revoking', sentMs: this.nowMs });
    this.send({ kind: 'revoke', lease }, () =>
      probeRevoked(lease, this.ports, (fact) => leases.push(fact)),
    );
    this.next();
  }
}
