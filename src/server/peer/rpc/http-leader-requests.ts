/**
 * Forwards to the leader's peer port the requests that only the leader can serve: lease renewal,
 * lease TTL and learner promotion. Paths and status codes are etcd's.
 */
import type { LeaseId, MemberId } from '../../../base/ids.ts';
import { LeaseError, type LeaseInfo } from '../../../lease/index.ts';
import {
  LeaseInternalRequest,
  LeaseKeepAliveRequest,
  LeaseKeepAliveResponse,
  LeaseTimeToLiveRequest,
} from '../../../pb/index.ts';
import { decodeInternalResponse } from '../../api/lease-keys.ts';
import { type DialTls, PeerAgents } from '../../client/peer-agents.ts';
import {
  type PeerResponse,
  REMOTE_ANSWER_BYTES_MAX,
  requestPeer,
} from '../../client/peer-request.ts';
import { type ClusterMember, parseMembers } from '../../cluster/member.ts';
import { MembershipError } from '../../cluster/membership-error.ts';
import { ServerError } from '../../cluster/server-error.ts';
import type { LeaderRequests } from '../../member/peers/leader-requests.ts';

/** Connections per peer address of the leader; further requests wait for a free one. */
const CONNECTIONS_MAX = 8;
/**
 * Idle connections are closed after this time. It is below the server's 5 s, since a request that
 * is sent just as the server closes the connection would fail.
 */
const IDLE_MS = 4000;

/** The keys of a lease become one gRPC message, which cannot be longer than this. */
const LEASE_KEYS_BYTES_MAX = 2 ** 31 - 1;

const PROTOBUF = { 'Content-Type': 'application/protobuf' };

export class HttpLeaderRequests implements LeaderRequests {
  readonly #timeoutMs: number;
  readonly #agents: PeerAgents;

  /** `timeoutMs` applies to each request; `tls` is used for `https` URLs. */
  constructor(timeoutMs: number, tls?: DialTls) {
    this.#timeoutMs = timeoutMs;
    const pool = { keepAlive: true, maxSockets: CONNECTIONS_MAX, timeout: IDLE_MS };
    this.#agents = new PeerAgents(tls, pool);
  }

  async renew(peerURLs: readonly string[], ID: LeaseId): Promise<number> {
    const body = LeaseKeepAliveRequest.encode({ ID });
    const response = await this.#post(peerURLs, '/leases', body);
    if (response.status === 404) throw noLease();
    return LeaseKeepAliveResponse.decode(bodyOf(response)).TTL;
  }

  async timeToLive(
    peerURLs: readonly string[],
    ID: LeaseId,
    keys: boolean,
  ): Promise<LeaseInfo | undefined> {
    const leaseTimeToLiveRequest = LeaseTimeToLiveRequest.create({ ID, keys });
    const body = LeaseInternalRequest.encode({ leaseTimeToLiveRequest });
    const response = await this.#post(peerURLs, '/leases/internal', body, LEASE_KEYS_BYTES_MAX);
    if (response.status === 404) return undefined;
    const found = decodeInternalResponse(bodyOf(response));
    if (found === undefined) throw leaderError('sent a response without the lease');
    return found;
  }

  async promote(peerURLs: readonly string[], id: MemberId): Promise<readonly ClusterMember[]> {
    const response = await this.#post(peerURLs, `/members/promote/${id}`, undefined);
    const text = response.body.toString();
    if (response.status === 404) throw new MembershipError('MEMBERSHIP_ID_NOT_FOUND', text);
    if (response.status === 412 && text.includes('in sync with leader')) {
      throw new ServerError('SERVER_LEARNER_NOT_READY', text);
    }
    if (response.status === 412 && text.includes('can only promote a learner member')) {
      throw new MembershipError('MEMBERSHIP_NOT_LEARNER', text);
    }
    return parseMembers(bodyOf(response).toString());
  }

  /** Closes the connections. */
  close(): void {
    this.#agents.destroy();
  }

  /** Posts to each URL in order, and resolves to the first response, whatever its status. */
  async #post(
    peerURLs: readonly string[],
    path: string,
    body: Uint8Array | undefined,
    responseBytesMax: number = REMOTE_ANSWER_BYTES_MAX,
  ): Promise<PeerResponse> {
    if (peerURLs.length === 0) throw leaderError('has no peer URL');
    let failure: unknown;
    for (const peerURL of peerURLs) {
      const request = { peerURL, path, method: 'POST', timeoutMs: this.#timeoutMs } as const;
      try {
        return await requestPeer(
          { ...request, headers: PROTOBUF, responseBytesMax, ...(body !== undefined && { body }) },
          this.#agents,
        );
      } catch (error) {
        failure = error;
      }
    }
    throw failure;
  }
}

function bodyOf({ status, body }: PeerResponse): Buffer {
  if (status !== 200) throw leaderError(`responded with HTTP status ${status}: ${body.toString()}`);
  return body;
}

function noLease(): LeaseError {
  return new LeaseError('LEASE_NOT_FOUND', 'the leader has no such lease');
}

function leaderError(text: string): ServerError {
  return new ServerError('SERVER_NO_LEADER', `the leader ${text}`);
}
