/** The leases that Kubernetes' events share. */
import { LeaseGrantRequest, LeaseService } from '../../src/pb/index.ts';
import type { Request, RequestKind } from '../load/request-set.ts';
import { checkHeader } from '../load/responses.ts';
import { EVENT_TTL_S, LEASE_OBJECTS } from './registry.ts';

const REUSE_MS = 60_000;

export class EventLeases {
  #current = 0;
  #requested = 0;
  /** Since the last grant was sent. */
  #events = 0;
  #requestedAtMs = Number.NEGATIVE_INFINITY;

  /** True after 60 s or 1,000 events. A grant that fails is thus repeated one period later. */
  isGrantDue(nowMs: number): boolean {
    return this.#events >= LEASE_OBJECTS || nowMs - this.#requestedAtMs >= REUSE_MS;
  }

  /** Grants the next lease. Events keep the previous lease until the grant is acknowledged. */
  grant(nowMs: number): Request {
    const id = ++this.#requested;
    this.#events = 0;
    this.#requestedAtMs = nowMs;
    const kind: RequestKind = {
      path: LeaseService.methods.LeaseGrant.path,
      writes: false,
      streaming: false,
      check: (...response) => {
        checkHeader(...response);
        this.#current = Math.max(this.#current, id);
      },
    };
    return { kind, body: LeaseGrantRequest.encode({ TTL: EVENT_TTL_S, ID: BigInt(id) }) };
  }

  /** The lease of the next event. */
  attach(): bigint {
    this.#events++;
    return BigInt(this.#current);
  }
}
