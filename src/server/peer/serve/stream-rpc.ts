/** Serves the peer requests that arrive on a stream, from the same sources as their HTTP routes. */
import type { Clock } from '../../../base/ports/clock.ts';
import { ETCD_VERSION } from '../../../member/cluster/release.ts';
import type { StreamRpc } from '../stream-requests.ts';
import type { PeerHandlerPorts } from './peer-call.ts';

export function respondOnStream(
  { services, clock }: PeerHandlerPorts,
  rpc: string,
  text: string,
): string | undefined {
  switch (rpc as StreamRpc) {
    case 'probe':
      return probeResponse(clock);
    case 'version':
      return services.version.serverVersion ?? ETCD_VERSION;
    case 'health':
    case 'summary': {
      const response = services.respond(rpc, text);
      return typeof response === 'string' ? response : undefined;
    }
    default:
      return undefined;
  }
}

export function probeResponse(clock: Clock): string {
  return `{"OK":true,"Now":"${new Date(clock.wallMs()).toISOString()}"}\n`;
}
