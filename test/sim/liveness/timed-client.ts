/**
 * A client of one healthy member. It sends on a schedule without waiting for responses, so that a
 * lost request does not hide what happens until its timeout.
 */
import type { Request, Result } from '../check/history.ts';
import { type ClientOptions, type ClientPorts, SimClient } from '../clients/sim-client.ts';
import { ClientConnection } from '../network/client-connection.ts';
import type { Host } from '../network/sim-network.ts';
import type { Observations, TimedRequest } from './observations.ts';

export interface TimedClientPorts extends ClientPorts {
  readonly member: Host;
  readonly seen: Observations;
  /** The TTLs to choose from. */
  readonly ttlsS: readonly number[];
}

export interface GrantedLease {
  readonly lease: bigint;
  readonly ttlMs: number;
  readonly sentMs: number;
}

export abstract class TimedClient extends SimClient {
  protected override readonly ports: TimedClientPorts;
  readonly #connection: ClientConnection;

  constructor(options: ClientOptions, ports: TimedClientPorts) {
    super(options, ports);
    this.ports = ports;
    this.#connection = new ClientConnection(ports.network, ports.host, ports.member);
  }

  protected get nowMs(): number {
    return this.host.time.time.nowMs;
  }

  protected override connection(): ClientConnection {
    return this.#connection;
  }

  /** Records the start of a request. The caller sets its outcome. */
  protected begin(kind: TimedRequest['kind']): TimedRequest {
    const timed = { kind, member: this.ports.member.name, sentMs: this.nowMs };
    this.ports.seen.requests.push(timed);
    return timed;
  }

  protected send(
    request: Request,
    onSuccess?: (response: { readonly revision: number; readonly result: Result }) => void,
  ): TimedRequest {
    const timed = this.begin(request.kind);
    this.perform(request, (response) => {
      timed.outcome = { atMs: this.nowMs, isSuccess: response !== undefined };
      if (response !== undefined) onSuccess?.(response);
    });
    return timed;
  }

  protected grant(ttlSeconds: number, onSuccess: (granted: GrantedLease) => void): void {
    const { state, seen } = this.ports;
    const granted = { lease: state.freshLease(), ttlMs: 1000 * ttlSeconds, sentMs: this.nowMs };
    this.send({ kind: 'grant', lease: granted.lease, ttlSeconds }, () => {
      seen.leases.push({ ...granted, kind: 'renewed', answeredMs: this.nowMs });
      onSuccess(granted);
    });
  }
}
