/**
 * Holds locks, and revokes their leases one by one. As soon as any client sees the effect of a
 * revocation, it tries to renew that lease at every member, healthy or sick.
 */
import type { LeaseFact } from '../check/leases.ts';
import { probeGranted, probeRevoked } from '../clients/lease-probes.ts';
import { ClientConnection } from '../network/client-connection.ts';
import { LOCK_SPAN, type Lock, type Observer } from './lock.ts';
import type { LockWaiter } from './lock-waiter.ts';
import { watchLocks } from './lock-watch.ts';
import { TimedClient } from './timed-client.ts';

const LOCKS = 12;
/** Locks that are released only after elections. */
const LOCKS_RESERVED = 2;
/** Longer than any run. */
const TTL_S = 600;

export class LeaseRevoker extends TimedClient {
  readonly #locks: Lock[] = [];
  #waiters: readonly LockWaiter[] = [];
  readonly #record = (fact: LeaseFact): void => void this.ports.seen.leases.push(fact);

  /** Acquires the locks in advance: a sick member may never apply a later grant. */
  prepare(waiters: readonly LockWaiter[]): void {
    const { network, host, endpoints } = this.ports;
    this.#waiters = waiters;
    for (const member of endpoints()) {
      const connection = new ClientConnection(network, host, member);
      watchLocks(connection, (lease) => this.#observed(lease, 'watch'));
    }
    for (let n = 0; n < LOCKS; n++) this.grant(TTL_S, ({ lease }) => this.#acquire(lease));
  }

  /** Revokes one lease and grants another, which a replaced leader cannot know. */
  changeLeases(): void {
    if (this.isStopped) return;
    this.#release();
    this.grant(TTL_S, ({ lease }) => probeGranted(lease, this.ports, this.#record));
  }

  protected act(): void {
    if (this.#locks.length > LOCKS_RESERVED) this.#release();
    this.next();
  }

  #acquire(lease: bigint): void {
    const key = `${LOCK_SPAN.from}${lease}`;
    this.send({ kind: 'put', key, value: `holder of ${key}`, lease }, ({ revision }) =>
      this.#locks.push({ key, lease, revision }),
    );
  }

  #release(): void {
    const lock = this.#locks.shift();
    if (lock === undefined) return;
    const { lease } = lock;
    this.#record({ lease, kind: 'revoking', sentMs: this.nowMs });
    const request = this.send({ kind: 'revoke', lease }, () => this.#observed(lease, 'response'));
    this.ports.random.pick(this.#waiters).wait(
      lock,
      () => request.outcome !== undefined,
      (observer) => this.#observed(lease, observer),
    );
  }

  #observed(lease: bigint, observer: Observer): void {
    const { seen, network } = this.ports;
    const { sightings } = seen;
    if (sightings.some((other) => other.lease === lease && other.observer === observer)) return;
    sightings.push({ lease, observer });
    network.trace.note(`${this.host.name} sees the revocation of lease ${lease}: ${observer}`);
    probeRevoked(lease, this.ports, this.#record);
  }
}
