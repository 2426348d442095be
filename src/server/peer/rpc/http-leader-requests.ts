/**
 * Asks the leader, over its peer port, about leases and learners: only a leader can answer that.
 */
import type { LeaseId, MemberId } from '../../../base/ids.ts';
import { LeaseError, type LeaseInfo } from '../../../lease/index.ts';
import {
  LeaseInternalRequest,
  LeaseInternalResponse,
  LeaseKeepAliveRequest,
  LeaseKeepAliveResponse,
  LeaseTimeToLiveRequest,
} from '../../../pb/index.ts';
import { type DialTls, PeerAgents } from '../../client/peer-agents.ts';
import { type PeerResponse, requestPeer } from '../../client/peer-request.ts';
import { type ClusterMember, parseMembers } from '../../cluster/member.ts';
import { MembershipError } from '../../cluster/membership-error.ts';
import { ServerError } from '../../cluster/server-error.ts';
import type { LeaderRequests } from '../../member/peers/leader-requests.ts';

/** Connections to a leader; further requests wait for one of them. */
const CONNECTIONS_MAX = 8;
/**
 * Idle connections are closed after this time. A member closes them after 5 s; a request that is
 * sent at that very moment would fail.
 */
const IDLE_MS = 4000;

const PROTOBUF = { 'Content-Type': 'application/protobuf' };

export class HttpLeaderRequests implements LeaderRequests {
  readonly #timeoutMs: number;
  readonly #agents: PeerAgents;

  /** `timeoutMs` is the time for each request, `tls` the settings for `https` URLs. */
  constructor(timeoutMs: number, tls?: DialTls) {
    this.#timeoutMs = timeoutMs;
    const pool = { keepAlive: true, maxSockets: CONNECTIONS_MAX, timeout: IDLE_MS };
    this.#agents = new PeerAgents(tls, pool);
  }

  async renew(peerURLs: readonly string[], ID: LeaseId): Promise<number> {
    const body = LeaseKeepAliveRequest.encode({ ID });
    const answer = await this.#posted(peerURLs, '/leases', body);
    if (answer.status === 404) throw noLease();
    return LeaseKeepAliveResponse.decode(bodyOf(answer)).TTL;
  }

  async timeToLive(
    peerURLs: readonly string[],
    ID: LeaseId,
    keys: boolean,
  ): Promise<LeaseInfo | undefined> {
    const leaseTimeToLiveRequest = LeaseTimeToLiveRequest.create({ ID, keys });
    const body = LeaseInternalRequest.encode({ leaseTimeToLiveRequest });
    const answer = await this.#posted(peerURLs, '/leases/internal', body);
    if (answer.status === 404) return undefined;
    const found = LeaseInternalResponse.decode(bodyOf(answer)).leaseTimeToLiveResponse;
    if (found === undefined) throw noAnswer('names no lease');
    return { remainingTtlS: found.TTL, grantedTtlS: found.grantedTTL, keys: found.keys };
  }

  async promote(peerURLs: readonly string[], id: MemberId): Promise<readonly ClusterMember[]> {
    const answer = await this.#posted(peerURLs, `/members/promote/${id}`, undefined);
    const text = answer.body.toString();
    if (answer.status === 404) throw new MembershipError('MEMBERSHIP_ID_NOT_FOUND', text);
    if (answer.status === 412 && text.includes('in sync with leader')) {
      throw new ServerError('SERVER_LEARNER_NOT_READY', text);
    }
    if (answer.status === 412 && text.includes('can only promote a learner member')) {
      throw new MembershipError('MEMBERSHIP_NOT_LEARNER', text);
    }
    return parseMembers(bodyOf(answer).toString());
  }

  /** Closes the connections. */
  close(): void {
    this.#agents.destroy();
  }

  /** Posts to one URL after the other, until one answers, whatever it says. */
  async #posted(
    peerURLs: readonly string[],
    path: string,
    body: Uint8Array | undefined,
  ): Promise<PeerResponse> {
    if (peerURLs.length === 0) throw noAnswer('has no URL');
    let failure: unknown;
    for (const peerURL of peerURLs) {
      const asked = { peerURL, path, method: 'POST', timeoutMs: this.#timeoutMs } as const;
      try {
        return await requestPeer(
          { ...asked, headers: PROTOBUF, ...(body !== undefined && { body }) },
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
  if (status !== 200) throw noAnswer(`answered with status ${status}: ${body.toString()}`);
  return body;
}

function noLease(): LeaseError {
  return new LeaseError('LEASE_NOT_FOUND', 'the leader has no such lease');
}

function noAnswer(text: string): ServerError {
  return new ServerError('SERVER_NO_LEADER', `the leader ${text}`);
}
