/**
 * Sends lease renewals and TTL lookups to the leader over a few pipelined connections, so that
 * throughput is not limited by the round-trip time and needs no socket per request. A failed request
 * can be retried. Each path has its own connections, so that lookups never delay a renewal.
 *
 * Responses arrive in order, and etcd blocks the renewal of an expired lease until the lease is
 * revoked. To avoid head-of-line blocking, a connection with a late response is closed early, and
 * its renewals are retried on separate connections. An etcd-ts leader never blocks a renewal, so a
 * delay means that it is stalled, and more connections would prolong the stall.
 */

import { type MemberUrl, parseMemberUrl } from '../../../member/config/member-url.ts';
import { hostAndPort } from '../../../member/config/same-urls.ts';
import type { PeerAgents } from '../../client/peer-agents.ts';
import {
  PipelinedConnection,
  type PipelinedResponse,
  type PipelineTimeouts,
} from './pipelined-connection.ts';

export const RENEW_PATH = '/leases';
export const TIME_TO_LIVE_PATH = '/leases/internal';
/** The response header by which a leader declares that it never blocks a renewal. */
export const PIPELINING_HEADER = 'X-Etcd-Ts-Pipelining';
/** etcd serves one request of a connection at a time, and each may wait for entries to be applied. */
export const PIPELINES_MAX = 16;
/**
 * A leader without that header must respond within this fraction of the request timeout (1 s by
 * default).
 */
const RESPONSE_SHARE = 1 / 7;

export interface LeaderTimeouts {
  readonly requestMs: number;
  /** The connect timeout. It leaves a request enough time to try another peer URL. */
  readonly dialMs: number;
}

export interface LeaseRequest {
  readonly path: string;
  readonly body: Uint8Array;
  readonly headers: Readonly<Record<string, string>>;
}

interface Leader {
  readonly peerURL: string;
  readonly url: MemberUrl;
  readonly commonFields: string;
  readonly timeouts: PipelineTimeouts;
}

export class LeasePipelines {
  readonly #agents: Pick<PeerAgents, 'connect'>;
  readonly #timeouts: LeaderTimeouts;
  /** When a connection to each peer URL last failed to open. */
  readonly #failedAtMs = new Map<string, number>();
  #leader: Leader | undefined;
  /** By path. */
  readonly #connections = new Map<string, PipelinedConnection[]>();

  constructor(agents: Pick<PeerAgents, 'connect'>, timeouts: LeaderTimeouts) {
    this.#agents = agents;
    this.#timeouts = timeouts;
  }

  /** Sorts unreachable URLs last, so that not every request waits for their dial timeout. */
  inOrder(peerURLs: readonly string[]): readonly string[] {
    const failedAtMs = (peerURL: string): number => this.#failedAtMs.get(peerURL) ?? 0;
    return peerURLs.toSorted((a, b) => failedAtMs(a) - failedAtMs(b));
  }

  async post(peerURL: string, { path, body, headers }: LeaseRequest): Promise<PipelinedResponse> {
    const leader = this.#leaderAt(peerURL);
    let fields = `POST ${path} HTTP/1.1\r\n${leader.commonFields}`;
    for (const [name, value] of Object.entries(headers)) fields += `${name}: ${value}\r\n`;
    const head = Buffer.from(`${fields}Content-Length: ${body.length}\r\n\r\n`);
    const connection = this.#leastBusy(leader, path);
    const response = await connection.send(Buffer.concat([head, body])).catch((error: unknown) => {
      const isUnreachable = !connection.hasConnected && leader === this.#leader;
      if (isUnreachable) this.#failedAtMs.set(peerURL, performance.now());
      throw error;
    });
    const neverBlocks = response.headers[PIPELINING_HEADER.toLowerCase()] !== undefined;
    if (neverBlocks) leader.timeouts.responseMs = this.#timeouts.requestMs;
    return response;
  }

  /** Rejects the pending requests. Later ones open new connections. */
  close(): void {
    this.#leader = undefined;
    for (const connection of [...this.#connections.values()].flat()) connection.close();
    this.#connections.clear();
  }

  #leaderAt(peerURL: string): Leader {
    if (this.#leader?.peerURL === peerURL) return this.#leader;
    this.close();
    const url = parseMemberUrl(peerURL);
    const host = 'host' in url ? hostAndPort(url.host, url.port) : 'localhost';
    const { requestMs, dialMs } = this.#timeouts;
    this.#leader = {
      peerURL,
      url,
      commonFields: `Host: ${host}\r\nContent-Type: application/protobuf\r\n`,
      timeouts: { connectMs: dialMs, responseMs: requestMs * RESPONSE_SHARE },
    };
    return this.#leader;
  }

  #leastBusy({ url, timeouts }: Leader, path: string): PipelinedConnection {
    const connections = this.#connections.get(path)?.filter(({ isOpen }) => isOpen) ?? [];
    this.#connections.set(path, connections);
    let least = connections[0];
    for (const each of connections) if (each.inFlight < (least?.inFlight ?? 0)) least = each;
    const isFull = connections.length >= PIPELINES_MAX;
    if (least !== undefined && (least.inFlight === 0 || isFull)) return least;
    // If the TLS files are out of date, the caller's retry through the agent reloads them.
    const opened = new PipelinedConnection(this.#agents.connect(url), timeouts);
    connections.push(opened);
    return opened;
  }
}
