/**
 * Probes members at their client URLs: whether they are running, and which peers they exchange raft
 * messages with. Uses only the Status RPC and `/metrics`, so it works with etcd members too.
 */

import { messageOf } from '../../base/error-text.ts';
import { RpcError } from '../../grpc/index.ts';
import { hexId } from '../../member/cluster/member.ts';
import { MaintenanceService, type Member } from '../../pb/index.ts';
import { PeerAgents } from '../../server/client/peer-agents.ts';
import { requestPeer } from '../../server/client/peer-request.ts';
import { Session, type SessionOptions } from '../../server/client/session.ts';

const ANOTHER = 'another member responds at its client URL';

/** What a member's `/metrics` say about the cluster. */
export interface PeerView {
  readonly isLeader: boolean;
  /**
   * Hex IDs of the peers that the member counts as connected. No proof that a peer is running: etcd
   * 3.5 keeps a frozen peer among them.
   */
  readonly activePeers: readonly string[];
  /** Bytes of raft messages received so far, by the hex ID of the sender. */
  readonly receivedBytes: ReadonlyMap<string, number>;
  /** Before 3.7, etcd adds a member only while it is connected to all voters. */
  readonly needsAllVoters: boolean;
  /** `etcd_ts_spare_voters`; undefined for etcd. */
  readonly spareVoters: number | undefined;
}

/** Contacts a specific member, not the session's endpoints. Does not throw if it is unreachable. */
export interface MemberProbe {
  /**
   * Why the member does not respond at a client URL; undefined if it does. A failure does not prove
   * that it is down: the URL may be unreachable only from here.
   */
  failureOf(member: Member): Promise<string | undefined>;
  /** Undefined if the metrics cannot be read, or are another member's. */
  readPeerView(member: Member): Promise<PeerView | undefined>;
}

/** A probe that connects with the TLS settings and the dial timeout of `options`. */
export function memberProbe(options: SessionOptions): MemberProbe {
  return {
    failureOf: async (member) => {
      const failure = await failureOf(options, member);
      return failure !== undefined && (await readPeerView(options, member)) ? undefined : failure;
    },
    readPeerView: (member) => readPeerView(options, member),
  };
}

/**
 * Parses Prometheus text. Undefined unless it comes from the member `ID`: a client URL may lead to
 * a load balancer, or to another member that has taken over the address.
 */
export function parsePeerView(metrics: string, { ID }: Pick<Member, 'ID'>): PeerView | undefined {
  if (!metrics.includes(`etcd_server_id{server_id="${hexId(ID)}"} 1`)) return undefined;
  const active = metrics.matchAll(/^etcd_network_active_peers\{.*Remote="(\w+)".*\} [1-9]/gm);
  const received = metrics.matchAll(
    /^etcd_network_peer_received_bytes_total\{From="(\w+)"\} (\S+)/gm,
  );
  const spare = /^etcd_ts_spare_voters (\S+)/m.exec(metrics)?.[1];
  return {
    spareVoters: spare === undefined ? undefined : Number(spare),
    receivedBytes: new Map([...received].map(([, id = '', bytes]) => [id, Number(bytes)])),
    isLeader: /^etcd_server_is_leader 1$/m.test(metrics),
    activePeers: [...active].map(([, id = '']) => id),
    needsAllVoters: /^etcd_server_version\{server_version="3\.[0-6]\./m.test(metrics),
  };
}

/**
 * The advertised URLs may be valid only elsewhere, as with a container's published ports. A member
 * is therefore also sought at the endpoints, and at its peer host with their ports.
 */
function urlsOf({ endpoints, tls }: SessionOptions, { clientURLs, peerURLs }: Member): string[] {
  const given = endpoints.map((one) =>
    one.includes('://') ? one : `${tls ? 'https' : 'http'}://${one}`,
  );
  const atPeerHosts = given.flatMap((url) =>
    peerURLs.flatMap((peerURL) => {
      const [endpoint, peer] = [URL.parse(url), URL.parse(peerURL)];
      return endpoint !== null && endpoint.port !== '' && peer !== null
        ? `${endpoint.protocol}//${peer.hostname}:${endpoint.port}`
        : [];
    }),
  );
  return [...new Set([...clientURLs, ...given, ...atPeerHosts])];
}

/** The first result of `parse` for the `/metrics` at these URLs. */
async function findInMetrics<T>(
  { tls, dialTimeoutMs }: SessionOptions,
  urls: readonly string[],
  parse: (metrics: string) => T | undefined,
): Promise<T | undefined> {
  const agents = new PeerAgents(tls);
  const request = { path: '/metrics', method: 'GET', timeoutMs: 2 * dialTimeoutMs } as const;
  const read = async (peerURL: string): Promise<T> => {
    const { body } = await requestPeer({ ...request, peerURL }, agents);
    return parse(body.toString()) ?? Promise.reject(new RpcError('NotFound', peerURL));
  };
  return Promise.any(urls.map(read))
    .catch(() => undefined)
    .finally(() => agents.destroy());
}

function readPeerView(options: SessionOptions, member: Member): Promise<PeerView | undefined> {
  return findInMetrics(options, urlsOf(options, member), (page) => parsePeerView(page, member));
}

async function failureOf(
  options: SessionOptions,
  { ID, clientURLs: endpoints }: Member,
): Promise<string | undefined> {
  if (endpoints.length === 0) return 'it has never started';
  const session = new Session({
    ...options,
    endpoints,
    user: undefined,
    timeoutMs: 2 * options.dialTimeoutMs,
  });
  try {
    const { header } = await session.call(MaintenanceService.methods.Status, {});
    return header?.memberId === ID ? undefined : ANOTHER;
  } catch (error) {
    // Any other error, such as a demand for authentication, comes from a running server.
    const isRunning =
      error instanceof RpcError &&
      error.code !== 'Unavailable' &&
      error.code !== 'DeadlineExceeded';
    if (!isRunning) return messageOf(error);
    const idOf = (page: string) => /^etcd_server_id\{server_id="(\w+)"/m.exec(page)?.[1];
    const id = await findInMetrics(options, endpoints, idOf);
    return id === undefined || id === hexId(ID) ? undefined : ANOTHER;
  } finally {
    session.close();
  }
}
