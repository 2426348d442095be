/** Tries to renew a revoked lease, as a holder does that has not noticed the revocation. */
import { LeaseKeepAliveRequest, LeaseKeepAliveResponse } from '../../../src/pb/index.ts';
import type { LeaseFact } from '../check/leases.ts';
import { ClientConnection } from '../network/client-connection.ts';
import type { ClientPorts } from './sim-client.ts';

/** Sends one renewal to every member. To be called when the revocation is acknowledged. */
export function probeRevoked(
  lease: bigint,
  { network, host, endpoints }: ClientPorts,
  record: (fact: LeaseFact) => void,
): void {
  const { time } = host.time;
  const sentMs = time.nowMs;
  record({ lease, kind: 'revoked', atMs: sentMs });
  for (const member of endpoints()) {
    const connection = new ClientConnection(network, host, member);
    const stream = connection.stream('/etcdserverpb.Lease/LeaseKeepAlive', {
      message: (bytes) => {
        stream.cancel();
        const ttlMs = 1000 * LeaseKeepAliveResponse.decode(bytes).TTL;
        if (ttlMs <= 0) return;
        network.trace.note(`${host.name} renews the revoked lease ${lease} at ${member.name}`);
        record({ lease, kind: 'renewed', sentMs, answeredMs: time.nowMs, ttlMs });
      },
      ended: () => undefined,
    });
    stream.send(LeaseKeepAliveRequest.encode({ ID: lease }));
  }
}
