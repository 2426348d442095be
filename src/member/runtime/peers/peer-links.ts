/** Keeps the transport connected to all members of the cluster. */
import type { MemberId } from '../../../base/ids.ts';
import type { PeerTransport } from '../../../base/ports/peer-transport.ts';
import type { Message } from '../../../pb/index.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import type { ClusterMember } from '../../cluster/member.ts';

export class PeerLinks {
  readonly #member: { readonly cluster: Cluster };
  readonly #transport: PeerTransport<Message>;
  /** The URLs that the transport has for each peer. */
  readonly #urls = new Map<MemberId, string>();

  constructor(member: { readonly cluster: Cluster }, transport: PeerTransport<Message>) {
    this.#member = member;
    this.#transport = transport;
  }

  /** Connects to all members, and to `others`, whose conf changes may not be applied yet. */
  begin(others: readonly ClusterMember[]): void {
    for (const other of others) {
      if (!this.#member.cluster.isRemoved(other.id)) this.#link(other);
    }
    this.sync();
  }

  /** Adds, updates and removes the transport's peers to match the current membership. */
  sync(): void {
    for (const member of this.#member.cluster.members) this.#link(member);
    for (const id of this.#urls.keys()) {
      if (!this.#member.cluster.isRemoved(id)) continue;
      this.#urls.delete(id);
      this.#transport.removePeer(id);
    }
  }

  #link({ id, peerURLs }: ClusterMember): void {
    if (id === this.#member.cluster.localId) return;
    const urls = peerURLs.join(',');
    const known = this.#urls.get(id);
    if (known === urls) return;
    this.#urls.set(id, urls);
    if (known === undefined) this.#transport.addPeer(id, peerURLs);
    else this.#transport.updatePeer(id, peerURLs);
  }
}
