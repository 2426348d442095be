/**
 * Fetches the membership and the versions of a running member, by etcd's `GET /members` and
 * `GET /version` on its peer port.
 */
import type { IncomingHttpHeaders } from 'node:http';
import { parseMembers } from '../../../member/cluster/member.ts';
import { ServerError } from '../../../member/cluster/server-error.ts';
import type { MemberVersions } from '../../../member/cluster/versions.ts';
import {
  type FoundCluster,
  firstResponse,
  type RemoteCluster,
} from '../../../member/data-dir/remote-cluster.ts';
import { LeaseInternalRequest, LeaseTimeToLiveRequest } from '../../../pb/index.ts';
import { type DialTls, PeerAgents } from '../../client/peer-agents.ts';
import { requestPeer } from '../../client/peer-request.ts';
import { EXTENSION_PREFIX } from './extension-rpc-client.ts';
import { TIME_TO_LIVE_PATH } from './lease-pipelines.ts';

interface TextResponse {
  readonly body: string;
  readonly headers: IncomingHttpHeaders;
}

export class HttpRemoteCluster implements RemoteCluster {
  /** No keep-alive: these requests are rare. */
  readonly #agents: PeerAgents;
  #isClosed = false;

  /** `tls` is used for `https` URLs. */
  constructor(tls?: DialTls) {
    this.#agents = new PeerAgents(tls);
  }

  async cluster(peerURL: string, timeoutMs: number): Promise<FoundCluster> {
    const { body, headers } = await this.#get(peerURL, '/members', timeoutMs);
    const members = parseMembers(body).sort((a, b) => (a.id < b.id ? -1 : 1));
    const id = headers['x-etcd-cluster-id'];
    if (members.length === 0 || typeof id !== 'string' || !/^[0-9a-f]{1,16}$/i.test(id)) {
      throw invalidResponse(
        `the response of ${peerURL}/members has no members or no valid cluster ID`,
      );
    }
    return { id: BigInt(`0x${id}`), members };
  }

  async versions(peerURL: string, timeoutMs: number): Promise<MemberVersions> {
    const { body } = await this.#get(peerURL, '/version', timeoutMs);
    const { etcdserver: server, etcdcluster: cluster } = JSON.parse(body) as Record<
      string,
      unknown
    >;
    if (typeof server !== 'string' || typeof cluster !== 'string') {
      throw invalidResponse(`the response of ${peerURL}/version has no server or cluster version`);
    }
    return { server, cluster };
  }

  /**
   * Whether the peer serves a linearizable read in time. etcd-ts, and etcd since 3.5, make one for
   * this path.
   */
  async servesRead(peerURLs: readonly string[], timeoutMs: number): Promise<boolean> {
    const get = (peerURL: string) => this.#get(peerURL, '/downgrade/enabled', timeoutMs);
    return (await firstResponse(peerURLs, get)) !== undefined;
  }

  /** etcd has no such path, whereas etcd-ts serves it with another method. */
  async runsEtcdTs(peerURL: string, timeoutMs: number): Promise<boolean> {
    return (await this.#request(peerURL, EXTENSION_PREFIX, timeoutMs)).status === 405;
  }

  /**
   * Rejects unless an etcd peer applies the entries that it has queued within a second. It waits for
   * them before it looks up a lease, also without a quorum. No lease has the ID 0.
   */
  async confirmApplied(peerURL: string, timeoutMs: number): Promise<void> {
    const leaseTimeToLiveRequest = LeaseTimeToLiveRequest.create({ ID: 0n });
    const body = LeaseInternalRequest.encode({ leaseTimeToLiveRequest });
    const { status } = await this.#request(peerURL, TIME_TO_LIVE_PATH, timeoutMs, body);
    if (status !== 404)
      throw invalidResponse(`the peer has not applied its raft log yet (HTTP status ${status})`);
  }

  /** Aborts the requests in flight, and rejects all later ones. */
  close(): void {
    this.#isClosed = true;
    this.#agents.destroy();
  }

  async #request(peerURL: string, path: string, timeoutMs: number, body?: Uint8Array) {
    if (this.#isClosed) throw new ServerError('SERVER_STOPPED', 'the member has stopped');
    const content =
      body === undefined ? ({ method: 'GET' } as const) : ({ method: 'POST', body } as const);
    return requestPeer({ peerURL, path, timeoutMs, ...content }, this.#agents);
  }

  async #get(peerURL: string, path: string, timeoutMs: number): Promise<TextResponse> {
    const { status, headers, body } = await this.#request(peerURL, path, timeoutMs);
    if (status !== 200) throw invalidResponse(`the peer responded with HTTP status ${status}`);
    return { body: body.toString(), headers };
  }
}

function invalidResponse(message: string): ServerError {
  return new ServerError('SERVER_START_REFUSED', message);
}
