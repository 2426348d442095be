/** Leases kept alive, each request a message on one of the open streams. */
import { LeaseGrantRequest, LeaseKeepAliveRequest, LeaseService } from '../../src/pb/index.ts';
import { ClosedLoop } from '../load/closed-loop.ts';
import { ConnectionGroup } from '../load/connection-group.ts';
import { type RequestKind, RequestSet } from '../load/request-set.ts';
import { checkHeader, checkKeptAlive } from '../load/responses.ts';
import { sessionOf } from './unary.ts';
import type { LoadWorkload } from './workload.ts';

/** As many leases as there are keys, but no more than this. */
const LEASES_MAX = 10_000;
const TTL_S = 600;
const { LeaseGrant, LeaseKeepAlive } = LeaseService.methods;

export const KEEP_ALIVE: LoadWorkload = {
  kind: 'store',
  name: 'lease-keep-alive',
  about: `LeaseKeepAlive of up to ${LEASES_MAX} leases, one stream per client`,
  unit: 'requests',
  prepare({ keys, clients, connections }) {
    const leases = Math.min(keys, LEASES_MAX);
    return async (endpoints) => {
      const firstId = unusedLeaseId();
      const grants = grantRequests(leases, firstId, () => TTL_S);
      const keepAlives = keepAliveRequests(firstId, leases);
      const group = new ConnectionGroup(endpoints, connections);
      try {
        await new ClosedLoop(group, clients, grants).run(leases);
      } catch (error) {
        group.close();
        throw error;
      }
      return sessionOf(group, new ClosedLoop(group, clients, keepAlives));
    };
  },
};

/** Grants `leases` leases, whose ids are counted from `firstId`. */
export function grantRequests(
  leases: number,
  firstId: number,
  ttlS: (index: number) => number,
): RequestSet {
  const kind: RequestKind = {
    path: LeaseGrant.path,
    writes: false,
    streaming: false,
    check: checkHeader,
  };
  return new RequestSet(leases, (index) => ({
    kind,
    body: LeaseGrantRequest.encode({ TTL: ttlS(index), ID: BigInt(firstId + index) }),
  }));
}

/** Another window or run on the same server has left its leases. */
export function unusedLeaseId(): number {
  return 1 + Math.floor(Math.random() * 2 ** 48);
}

function keepAliveRequests(firstId: number, leases: number): RequestSet {
  const kind: RequestKind = {
    path: LeaseKeepAlive.path,
    writes: false,
    streaming: true,
    check: checkKeptAlive(firstId),
  };
  return new RequestSet(leases, (index) => ({
    kind,
    body: LeaseKeepAliveRequest.encode({ ID: BigInt(firstId + index) }),
  }));
}
