/** Asks every member, healthy or not, about a lease whose grant or revocation a client has seen. */
import {
  LeaseKeepAliveRequest,
  LeaseKeepAliveResponse,
  LeaseTimeToLiveRequest,
  LeaseTimeToLiveResponse,
} from '../../../src/pb/index.ts';
import type { LeaseFact } from '../check/leases.ts';
import { ClientConnection } from '../network/client-connection.ts';
import type { ClientPorts } from './sim-client.ts';

type RecordFact = (fact: LeaseFact) => void;

/** Tries to renew the lease, as a holder does that has not noticed the revocation. */
export function probeRevoked(
  lease: bigint,
  { network, host, endpoints }: ClientPorts,
  record: RecordFact,
): void {
  const { time } = host.time;
  const sentMs = time.nowMs;
  record({ lease, kind: 'revoked', atMs: sentMs });
  for (const member of endpoints()) {
    renew(new ClientConnection(network, host, member), lease, (ttlS) => {
      if (ttlS <= 0) return;
      network.trace.note(`${host.name} renews the revoked lease ${lease} at ${member.name}`);
      record({ lease, kind: 'renewed', sentMs, answeredMs: time.nowMs, ttlMs: 1000 * ttlS });
    });
  }
}

/** Renews the lease and reads its TTL. Only for a lease that outlives the run, unless revoked. */
export function probeGranted(
  lease: bigint,
  { network, host, endpoints }: ClientPorts,
  record: RecordFact,
): void {
  const path = '/etcdserverpb.Lease/LeaseTimeToLive';
  const bytes = LeaseTimeToLiveRequest.encode({ ID: lease, keys: false });
  for (const member of endpoints()) {
    const check = (ttlS: number): void => {
      if (ttlS > 0) return;
      network.trace.note(`${host.name} does not find the lease ${lease} at ${member.name}`);
      record({ lease, kind: 'missing', atMs: host.time.time.nowMs });
    };
    const connection = new ClientConnection(network, host, member);
    renew(connection, lease, check);
    connection.unary({ path, bytes }, (outcome) => {
      if (outcome.kind === 'answered') check(LeaseTimeToLiveResponse.decode(outcome.response).TTL);
    });
  }
}

function renew(connection: ClientConnection, ID: bigint, onResponse: (ttlS: number) => void): void {
  const stream = connection.stream('/etcdserverpb.Lease/LeaseKeepAlive', {
    message: (bytes) => {
      stream.cancel();
      onResponse(LeaseKeepAliveResponse.decode(bytes).TTL);
    },
    ended: () => undefined,
  });
  stream.send(LeaseKeepAliveRequest.encode({ ID }));
}
