/** Asks another member one of the questions that only members of ours answer. */

import { messageOf } from '../../../base/error-text.ts';
import type { ClusterId } from '../../../base/ids.ts';
import { RpcError } from '../../../grpc/index.ts';
import { type DialTls, PeerAgents } from '../../client/peer-agents.ts';
import { requestPeer } from '../../client/peer-request.ts';
import { type ClusterMember, hexId } from '../../cluster/member.ts';
import type { CallPeer } from '../../member/tasks/task-ports.ts';

export const EXTENSION_PREFIX = '/etcd-ts/';

const TEXT_TIMEOUT_MS = 3000;

export class ExtensionRpcClient {
  readonly #headers: Readonly<Record<string, string>>;
  readonly #agents: PeerAgents;

  constructor(cluster: ClusterId, tls?: DialTls) {
    this.#headers = { 'X-Etcd-Cluster-ID': hexId(cluster) };
    this.#agents = new PeerAgents(tls);
  }

  /** Tries each URL of the member. Rejects with an RpcError that names it: Unimplemented for a real etcd. */
  async ask(
    member: ClusterMember,
    name: string,
    body: Uint8Array,
    timeoutMs: number,
  ): Promise<Uint8Array> {
    const who = member.name || hexId(member.id);
    const question = {
      path: EXTENSION_PREFIX + name,
      method: 'POST',
      headers: this.#headers,
      body,
      timeoutMs,
    } as const;
    let reason = '';
    for (const peerURL of member.peerURLs) {
      const answer = await requestPeer({ ...question, peerURL }, this.#agents).catch(messageOf);
      if (typeof answer === 'string') reason = answer;
      else if (answer.status === 200) return new Uint8Array(answer.body);
      else if (answer.status === 404)
        throw new RpcError('Unimplemented', `${who} does not offer this to other members`);
      else reason = answer.body.toString('utf8', 0, 200).trim();
    }
    throw new RpcError('Unavailable', `${who}: ${reason}`);
  }

  readonly askText: CallPeer = async (member, question, text) =>
    Buffer.from(await this.ask(member, question, Buffer.from(text), TEXT_TIMEOUT_MS)).toString();

  close(): void {
    this.#agents.destroy();
  }
}
