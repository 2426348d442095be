/**
 * Forwards to the leader's peer port the requests that only the leader can serve: lease renewal,
 * lease TTL and learner promotion. Paths and status codes are etcd's.
 */

import type { LeaseId, MemberId } from '../../../base/ids.ts';
import { runningMsSince } from '../../../base/running-time.ts';
import { LeaseError, type LeaseInfo } from '../../../lease/index.ts';
import { decodeInternalResponse } from '../../../member/api/lease-keys.ts';
import { type ClusterMember, parseMembers } from '../../../member/cluster/member.ts';
import { MembershipError } from '../../../member/cluster/membership-error.ts';
import { ServerError } from '../../../member/cluster/server-error.ts';
import type { LeaderRequests } from '../../../member/runtime/peers/leader-requests.ts';
import {
  LeaseInternalRequest,
  LeaseKeepAliveRequest,
  LeaseKeepAliveResponse,
  LeaseTimeToLiveRequest,
} from '../../../pb/index.ts';
import type { TermProof } from '../../../raft/index.ts';
import { type DialTls, PeerAgents } from '../../client/peer-agents.ts';
import { type PeerRequest, type PeerResponse, requestPeer } from '../../client/peer-request.ts';
import { realClock } from '../../platform/real-ports.ts';
import { termProofHeaders } from '../wire/term-proof.ts';
import { CONNECTIONS_MAX, ConnectionSlots } from './connection-slots.ts';
import {
  type LeaderTimeouts,
  LeasePipelines,
  type LeaseRequest,
  RENEW_PATH,
  TIME_TO_LIVE_PATH,
} from './lease-pipelines.ts';

/**
 * Idle connections are closed after this time. It is below the server's 5 s, since a request that
 * is sent just as the server closes the connection would fail.
 */
const IDLE_MS = 4000;

/** The keys of a lease become one gRPC message, which cannot be longer than this. */
const LEASE_KEYS_BYTES_MAX = 2 ** 31 - 1;

const POST = { method: 'POST', headers: { 'Content-Type': 'application/protobuf' } } as const;

export class HttpLeaderRequests implements LeaderRequests {
  readonly #timeouts: LeaderTimeouts;
  readonly #leaseAgents: PeerAgents;
  readonly #promoteAgents: PeerAgents;
  readonly #pipelines: LeasePipelines;
  readonly #slots = new ConnectionSlots();
  /** Counts the calls of {@link abortLeaseRequests}. */
  #aborts = 0;

  /** `tls` is used for `https` URLs. */
  constructor(timeouts: LeaderTimeouts, tls?: DialTls) {
    this.#timeouts = timeouts;
    const pool = { keepAlive: true, maxFreeSockets: CONNECTIONS_MAX, timeout: IDLE_MS };
    this.#leaseAgents = new PeerAgents(tls, pool);
    this.#pipelines = new LeasePipelines(this.#leaseAgents, timeouts);
    this.#promoteAgents = new PeerAgents(tls);
  }

  async renew(peerURLs: readonly string[], ID: LeaseId, proof?: TermProof): Promise<number> {
    const headers = termProofHeaders(proof);
    const body = LeaseKeepAliveRequest.encode({ ID });
    const response = await this.#postPipelined(peerURLs, { path: RENEW_PATH, body, headers });
    if (response.status === 404) throw noLease();
    return LeaseKeepAliveResponse.decode(bodyOf(response)).TTL;
  }

  async timeToLive(
    peerURLs: readonly string[],
    ID: LeaseId,
    keys: boolean,
    proof?: TermProof,
  ): Promise<LeaseInfo | undefined> {
    const leaseTimeToLiveRequest = LeaseTimeToLiveRequest.create({ ID, keys });
    const body = LeaseInternalRequest.encode({ leaseTimeToLiveRequest });
    const request = { path: TIME_TO_LIVE_PATH, body, headers: termProofHeaders(proof) };
    const response = await (keys
      ? this.#postLease(peerURLs, { ...request, responseBytesMax: LEASE_KEYS_BYTES_MAX })
      : this.#postPipelined(peerURLs, request));
    if (response.status === 404) return undefined;
    const found = decodeInternalResponse(bodyOf(response));
    if (found === undefined) throw leaderError('sent a response without the lease');
    return found;
  }

  async promote(
    peerURLs: readonly string[],
    id: MemberId,
    token?: string,
  ): Promise<readonly ClusterMember[]> {
    const headers = { ...POST.headers, ...(token !== undefined && { Authorization: token }) };
    const request = {
      ...POST,
      headers,
      path: `/members/promote/${id}`,
      timeoutMs: this.#timeouts.requestMs,
    };
    const response = await this.#firstResponse(peerURLs, (to) =>
      requestPeer({ ...request, ...to }, this.#promoteAgents),
    );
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

  abortLeaseRequests(): void {
    this.#aborts++;
    this.#pipelines.close();
    this.#leaseAgents.destroy();
  }

  /** Closes the connections. */
  close(): void {
    this.abortLeaseRequests();
    this.#promoteAgents.destroy();
  }

  #start(): { readonly aborts: number; readonly queuedMs: number } {
    return { aborts: this.#aborts, queuedMs: performance.now() };
  }

  /** For a request with a short response. Falls back to a connection of its own. */
  #postPipelined(
    peerURLs: readonly string[],
    request: LeaseRequest,
  ): Promise<Pick<PeerResponse, 'status' | 'body'>> {
    const start = this.#start();
    return this.#pipelines
      .post(this.#pipelines.inOrder(peerURLs)[0] ?? '', request)
      .catch(() => this.#postLease(peerURLs, request, start));
  }

  #postLease(
    peerURLs: readonly string[],
    content: Pick<PeerRequest, 'path' | 'body' | 'headers' | 'responseBytesMax'>,
    { aborts, queuedMs } = this.#start(),
  ): Promise<PeerResponse> {
    const headers = { ...POST.headers, ...content.headers };
    return this.#slots.run(() => {
      const timeoutMs = Math.ceil(this.#timeouts.requestMs - runningMsSince(realClock, queuedMs));
      return this.#firstResponse(peerURLs, (to) => {
        if (aborts !== this.#aborts) throw leaderError('has changed');
        if (timeoutMs <= 0) throw leaderError('did not respond in time');
        return requestPeer({ ...POST, ...content, ...to, headers, timeoutMs }, this.#leaseAgents);
      });
    });
  }

  /** Tries each URL in order, and resolves to the first response, whatever its status. */
  async #firstResponse(
    peerURLs: readonly string[],
    post: (to: Pick<PeerRequest, 'peerURL' | 'dialTimeoutMs'>) => Promise<PeerResponse>,
  ): Promise<PeerResponse> {
    if (peerURLs.length === 0) throw leaderError('has no peer URL');
    let failure: unknown;
    for (const [at, peerURL] of this.#pipelines.inOrder(peerURLs).entries()) {
      const isLast = at === peerURLs.length - 1;
      try {
        return await post({ peerURL, dialTimeoutMs: isLast ? undefined : this.#timeouts.dialMs });
      } catch (error) {
        failure = error;
      }
    }
    throw failure;
  }
}

function bodyOf({ status, body }: Pick<PeerResponse, 'status' | 'body'>): Buffer {
  if (status !== 200) throw leaderError(`responded with HTTP status ${status}: ${body.toString()}`);
  return body;
}

function noLease(): LeaseError {
  return new LeaseError('LEASE_NOT_FOUND', 'the leader has no such lease');
}

function leaderError(text: string): ServerError {
  return new ServerError('SERVER_NO_LEADER', `the leader ${text}`);
}
