/**
 * The client of the peer requests that only etcd-ts serves: `POST /etcd-ts/<name>`. The server is
 * `peer/serve/extension-rpc.ts`.
 */

import { messageOf } from '../../../base/error-text.ts';
import type { ClusterId, MemberId } from '../../../base/ids.ts';
import { RpcError } from '../../../grpc/index.ts';
import { type ClusterMember, hexId, nameOf } from '../../../member/cluster/member.ts';
import type { CallPeer } from '../../../member/runtime/peers/call-peer.ts';
import { type MessageCodec, WireError } from '../../../pb/index.ts';
import { type DialTls, PeerAgents } from '../../client/peer-agents.ts';
import { requestPeer } from '../../client/peer-request.ts';

export const EXTENSION_PREFIX = '/etcd-ts/';

const TEXT_TIMEOUT_MS = 2000;

/** Decodes the response of `member`. If that fails, the member is Unavailable, as without a response. */
export function decodeResponse<T>(
  member: ClusterMember,
  codec: MessageCodec<T>,
  body: Uint8Array,
): T {
  try {
    return codec.decode(body);
  } catch (error) {
    if (!(error instanceof WireError)) throw error;
    throw new RpcError(
      'Unavailable',
      `${nameOf(member)}: invalid response: ${error.message}`,
      error,
    );
  }
}

export class ExtensionRpcClient {
  readonly #headers: Readonly<Record<string, string>>;
  readonly #agents: PeerAgents;
  readonly #networkMs: number;
  readonly #lastWorkingUrls = new Map<MemberId, string>();

  /**
   * `networkMs` is added to each timeout. A request may open a connection, so with TLS it takes
   * three or four round trips.
   */
  constructor(
    cluster: ClusterId,
    networkMs: number,
    tls?: DialTls,
    options = { keepAlive: false },
  ) {
    this.#networkMs = networkMs;
    this.#headers = { 'X-Etcd-Cluster-ID': hexId(cluster) };
    this.#agents = new PeerAgents(tls, options);
  }

  /**
   * Tries the member's peer URLs, the last that worked first, each with `timeoutMs` to respond. Resolves to the
   * response body. Rejects with an RpcError that names the member: Unimplemented for a 404 (etcd, or the
   * feature is off there), and Unavailable for all else, including a request that the peer
   * rejected. Its cause is the last URL's network error, if there was one.
   */
  async ask(
    member: ClusterMember,
    name: string,
    body: Uint8Array,
    { timeoutMs, ...limits }: { readonly timeoutMs: number; readonly responseBytesMax?: number },
  ): Promise<Uint8Array> {
    const who = nameOf(member);
    const request = {
      ...limits,
      path: EXTENSION_PREFIX + name,
      method: 'POST',
      headers: this.#headers,
      body,
      timeoutMs: timeoutMs + this.#networkMs,
    } as const;
    let cause: unknown = '';
    const rank = (url: string): number => (url === this.#lastWorkingUrls.get(member.id) ? 0 : 1);
    for (const peerURL of member.peerURLs.toSorted((a, b) => rank(a) - rank(b))) {
      const response = await requestPeer({ ...request, peerURL }, this.#agents).catch(
        (error: unknown) => void (cause = error),
      );
      if (response === undefined) continue;
      if (response.status === 200) {
        this.#lastWorkingUrls.set(member.id, peerURL);
        return new Uint8Array(response.body);
      }
      // This may be etcd, or a stranger at an outdated URL, so the URL is not remembered.
      if (response.status === 404)
        throw new RpcError('Unimplemented', `${who} does not support this peer request`);
      cause = response.body.toString('utf8', 0, 200).trim();
    }
    throw new RpcError('Unavailable', `${who}: ${messageOf(cause)}`, cause);
  }

  /** {@link ask} for the short text requests of self-healing and backups. */
  readonly callText: CallPeer = async (member, request, text) =>
    Buffer.from(
      await this.ask(member, request, Buffer.from(text), { timeoutMs: TEXT_TIMEOUT_MS }),
    ).toString();

  close(): void {
    this.#agents.destroy();
  }
}
