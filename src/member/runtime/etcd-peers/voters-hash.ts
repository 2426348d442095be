/**
 * The hash that a learner gives to etcd's compaction check. That check counts learners in its quorum,
 * and repeats until all members have responded, so silence changes its result. The learner's own hash
 * could raise CORRUPT for the whole cluster. It therefore gives the hash of a majority of the voters,
 * with which the check decides as it would without a learner.
 */
import type { Revision } from '../../../base/ids.ts';
import type { ClusterMember } from '../../cluster/member.ts';
import { firstResponse } from '../../data-dir/remote-cluster.ts';
import type { PeerHash, RemoteHashes } from '../corruption/peer-hashes.ts';
import type { MemberView } from '../member-view.ts';

/** As many as etcd stores. */
const HASHES_MAX = 10;

type VotersHashMember = Pick<MemberView, 'store' | 'cluster'>;

export class VotersHash {
  readonly #member: VotersHashMember;
  readonly #remote: RemoteHashes;
  /** The voters are asked once for each revision, since one that has restarted scans its keys. */
  readonly #known = new Map<Revision, Promise<PeerHash | undefined>>();

  constructor(member: VotersHashMember, remote: RemoteHashes) {
    this.#member = member;
    this.#remote = remote;
  }

  /** Undefined unless `revision` is that of a compaction, and the voters have stored one hash for it, or a majority has. */
  at(revision: Revision): Promise<PeerHash | undefined> | undefined {
    const { compactRevision, compactionHashes } = this.#member.store;
    const isStored = compactionHashes.some((hash) => hash.revision === revision);
    if (revision <= 0 || (!isStored && revision !== compactRevision)) return undefined;
    const found = this.#known.get(revision) ?? this.#find(revision);
    this.#known.set(revision, found);
    if (this.#known.size > HASHES_MAX) this.#known.delete(Math.min(...this.#known.keys()));
    return found;
  }

  /** This member's own hash is no evidence: its data may be a copy of a corrupt leader's. */
  async #find(revision: Revision): Promise<PeerHash | undefined> {
    const voters = this.#member.cluster.members.filter(({ isLearner }) => !isLearner);
    const responses = await Promise.all(voters.map((voter) => this.#stored(voter, revision)));
    const all = responses.filter((hash) => hash !== undefined);
    const votes = ({ hash, compactRevision }: PeerHash): number =>
      all.filter((other) => other.hash === hash && other.compactRevision === compactRevision)
        .length;
    return all.find((hash) => votes(hash) > voters.length / 2 || votes(hash) === all.length);
  }

  async #stored({ peerURLs }: ClusterMember, revision: Revision): Promise<PeerHash | undefined> {
    const request = { cluster: this.#member.cluster.id, revision };
    const hash = await firstResponse(peerURLs, (url) => this.#remote.hashAt(url, request));
    // A compaction's hash has the previous compact revision; a scan has the current one.
    return hash !== undefined && hash.compactRevision < revision ? hash : undefined;
  }
}
