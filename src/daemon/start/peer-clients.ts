/** The connections from a member to its peers. */
import { dialTimeoutMs, electionTimeoutMs, requestTimeoutMs } from '../../member/config/config.ts';
import { urlTexts } from '../../member/config/member-url.ts';
import type { PeerCallbacks } from '../../member/runtime/member-options.ts';
import { HttpPeerTransport } from '../../server/peer/http-peer-transport.ts';
import { ExtensionRpcClient } from '../../server/peer/rpc/extension-rpc-client.ts';
import { HttpLeaderRequests } from '../../server/peer/rpc/http-leader-requests.ts';
import { HttpRemoteCluster } from '../../server/peer/rpc/http-remote-cluster.ts';
import { HttpRemoteHashes } from '../../server/peer/rpc/http-remote-hashes.ts';
import { realClock, realScheduler } from '../../server/platform/real-ports.ts';
import type { Stored } from './storage.ts';

export interface PeerClients {
  readonly atLeader: HttpLeaderRequests;
  readonly remoteCluster: HttpRemoteCluster;
  readonly remoteHashes: HttpRemoteHashes;
  readonly extensionRpc: ExtensionRpcClient;
  /** Keeps its connections open, which saves the periodic requests their TLS handshakes. */
  readonly pollingRpc: ExtensionRpcClient;
  /** Aborts the requests in flight. May be called again. */
  readonly close: () => void;
}

/** Creates the clients for all peer requests except raft messages. They connect on first use. */
export function openPeerClients({ config, storage, dialTls }: Stored): PeerClients {
  const timeouts = { requestMs: requestTimeoutMs(config), dialMs: dialTimeoutMs(config) };
  const clients = {
    atLeader: new HttpLeaderRequests(timeouts, dialTls),
    remoteCluster: new HttpRemoteCluster(dialTls),
    remoteHashes: new HttpRemoteHashes(timeouts.requestMs, dialTls),
    extensionRpc: new ExtensionRpcClient(storage.cluster, electionTimeoutMs(config), dialTls),
    pollingRpc: new ExtensionRpcClient(storage.cluster, electionTimeoutMs(config), dialTls, {
      keepAlive: true,
    }),
  };
  const close = (): void => {
    for (const client of Object.values(clients)) client.close();
  };
  return { ...clients, close };
}

/** For raft messages and snapshots. */
export function openTransport(
  { config, storage, dialTls, logger }: Stored,
  { events, isRemoved, snapshots }: PeerCallbacks,
): HttpPeerTransport {
  return new HttpPeerTransport(
    {
      memberId: storage.member,
      clusterId: storage.cluster,
      peerURLs: urlTexts(config.initialAdvertisePeerUrls),
      dialTimeoutMs: dialTimeoutMs(config),
      tls: dialTls,
    },
    {
      clock: realClock,
      scheduler: realScheduler,
      logger: logger.named('peers'),
      events,
      isRemoved,
      snapshots,
    },
  );
}
