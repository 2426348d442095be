/** Grants leases, and either renews them until the run ends or abandons them. */
import { defined } from '../../../src/base/assert.ts';
import { LeaseKeepAliveRequest, LeaseKeepAliveResponse } from '../../../src/pb/index.ts';
import type { ClientStream } from '../network/client-connection.ts';
import type { TimedRequest } from './observations.ts';
import { TimedClient } from './timed-client.ts';

/** As in etcd's client. */
const RENEWALS_PER_TTL = 3;

export class LeaseHolder extends TimedClient {
  #stream: ClientStream | undefined;
  /** The renewals in flight on `#stream`, oldest first. */
  readonly #renewals: { readonly lease: bigint; readonly renewal: TimedRequest }[] = [];

  /** Grants a lease, and renews it even after `stop`. */
  hold(): void {
    const { random, ttlsS, seen } = this.ports;
    this.grant(random.pick(ttlsS), ({ lease, ttlMs, sentMs }) => {
      const periodMs = ttlMs / RENEWALS_PER_TTL;
      // After a slow grant the first renewal may be too late. The lease is held once one succeeds.
      if (this.nowMs - sentMs < periodMs) seen.leases.push({ lease, kind: 'held', atMs: sentMs });
      this.#renew(lease);
      this.host.time.every(periodMs, () => this.#renew(lease));
    });
  }

  /** Grants a lease that nobody renews. */
  abandon(): void {
    const { random, ttlsS, seen } = this.ports;
    this.grant(random.pick(ttlsS), ({ lease }) => {
      const isGone = seen.leases.some((fact) => fact.lease === lease && fact.kind === 'gone');
      if (!isGone) seen.abandoned.add(lease);
    });
  }

  protected act(): void {
    if (this.ports.random.chance(400)) this.hold();
    else this.abandon();
    this.next();
  }

  #renew(lease: bigint, renewal = this.begin('renewal')): void {
    this.#stream ??= this.connection().stream('/etcdserverpb.Lease/LeaseKeepAlive', {
      message: (bytes) => this.#record(LeaseKeepAliveResponse.decode(bytes)),
      ended: (failure) => {
        this.ports.network.trace.note(`${this.host.name} renewal ${failure?.message}`);
        this.#stream = undefined;
        // The oldest renewal has failed. The others only shared its stream, and are sent again.
        const [failed, ...others] = this.#renewals.splice(0);
        if (failed !== undefined) failed.renewal.outcome = { atMs: this.nowMs, isSuccess: false };
        for (const other of others) this.#renew(other.lease, other.renewal);
      },
    });
    this.#renewals.push({ lease, renewal });
    this.#stream.send(LeaseKeepAliveRequest.encode({ ID: lease }));
  }

  #record({ ID: lease, TTL }: LeaseKeepAliveResponse): void {
    const { seen, network } = this.ports;
    const atMs = this.nowMs;
    const { renewal } = defined(this.#renewals.shift(), 'each response has a request');
    renewal.outcome = { atMs, isSuccess: true };
    network.trace.note(`${this.host.name} renewal of lease ${lease}: ${TTL} s`);
    if (TTL <= 0) {
      seen.leases.push({ lease, kind: 'missing', atMs });
      return;
    }
    seen.leases.push(
      { lease, kind: 'renewed', sentMs: renewal.sentMs, answeredMs: atMs, ttlMs: 1000 * TTL },
      { lease, kind: 'held', atMs },
    );
  }
}
