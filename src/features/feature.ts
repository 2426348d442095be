/** How a feature joins a member. `daemon/start/features.ts` opens each. */
import type { ServiceEntry } from '../member/api/decoded-request.ts';
import type { Config } from '../member/config/config.ts';
import type { Member } from '../member/runtime/member.ts';
import type { TextRequests } from '../member/runtime/peers/call-peer.ts';
import type { Series } from '../server/metrics-page/series.ts';
import type { HttpPeerTransport } from '../server/peer/http-peer-transport.ts';
import type { ExtensionRpcClient } from '../server/peer/rpc/extension-rpc-client.ts';
import type { NamedLogger } from '../server/platform/logging/logger.ts';

/** The `caller` of the log lines of self-healing and backups. Operators filter by it. */
export const MAINTENANCE_LOGGER = 'care';

/** What every feature is opened with. The member has not applied any entry yet. */
export interface FeatureHost {
  readonly config: Config;
  readonly member: Member;
  readonly transport: HttpPeerTransport;
  readonly extensionRpc: ExtensionRpcClient;
  readonly logger: NamedLogger;
}

/** Resolves to the body of the response. Undefined gives the peer etcd's 404. */
export type PeerRequestHandler = (body: Uint8Array) => Promise<Uint8Array | undefined>;

export interface Feature {
  /** The handlers of `POST /etcd-ts/<name>` on the peer port, by name. */
  readonly peerRequests?: Readonly<Record<string, PeerRequestHandler>>;
  /** The handlers of its gRPC methods. `member/api/methods.ts` says who may call them. */
  readonly methods?: readonly ServiceEntry[];
  readonly metrics?: readonly Series[];
  /** Called once the member is published. Later features, and clients, wait for a returned promise. */
  start?(): Promise<void> | void;
  /** Ends long-lived client calls at a stop, before the ports wait for the calls in flight. */
  endCalls?(): void;
  /** Called after the ports are closed. After a simulated crash, nothing may be saved. */
  close?(isCrash: boolean): Promise<void> | void;
}

/** Adapts handlers whose requests and responses are UTF-8 text. */
export function withTextBodies(requests: TextRequests): Record<string, PeerRequestHandler> {
  return Object.fromEntries(
    Object.entries(requests).map(([name, handle]) => [
      name,
      async (body: Uint8Array) => {
        const text = await handle(Buffer.from(body).toString());
        return text === undefined ? undefined : Buffer.from(text);
      },
    ]),
  );
}
