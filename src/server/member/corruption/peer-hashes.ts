/**
 * Hashes of the members' states, for comparing them: this member's own, and those of its peers. All
 * peers are asked at once, each at its URLs one after the other.
 */
import { reasonOf } from '../../../base/error-text.ts';
import type { ClusterId, MemberId, Revision } from '../../../base/ids.ts';
import type { Logger } from '../../../base/ports/logger.ts';
import { MvccError, type Store, type StoreHash } from '../../../mvcc/index.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import { type ClusterMember, hexId } from '../../cluster/member.ts';

/** The hash of this member's state as it is now. Rejects with MvccError or BackendError. */
export async function ownHash(store: Store): Promise<StoreHash> {
  const hashed = await store.hashKv(0);
  if (hashed instanceof MvccError) throw hashed;
  return hashed;
}

/** The answer of a member that was asked for its hash. */
export interface PeerHash {
  /** Newest revision of its store. */
  readonly currentRevision: number;
  readonly hash: number;
  /** Revision at which its store was compacted last; -1 when it never was. */
  readonly compactRevision: number;
  /** Revision up to which rows were hashed. */
  readonly hashRevision: number;
}

/** The question for a member's hash. */
export interface HashRequest {
  /** Cluster of the member that asks; members of another cluster refuse. */
  readonly cluster: ClusterId;
  /** Revision up to which rows are to be hashed. */
  readonly revision: Revision;
  /** Time that the answer may take beyond that of any request. */
  readonly moreMs?: number;
}

/** Carries the question for a hash to other members. */
export interface RemoteHashes {
  /**
   * Asks the member behind a peer URL. Rejects with {@link CorruptionError} when the member answers
   * without a hash, with anything else when there is no answer.
   */
  hashAt(peerURL: string, asked: HashRequest): Promise<PeerHash>;
}

/** The outcome of asking one member. */
export interface PeerReply {
  readonly id: MemberId;
  readonly peerURLs: readonly string[];
  /** Undefined when it gave no hash at any of its URLs. */
  readonly hash: PeerHash | undefined;
  /** The failure at the last of its URLs, when there is no hash. */
  readonly error: unknown;
}

/**
 * Asks all other members for their hashes. Never rejects; leaves out members without a known URL.
 */
export type AskPeers = (
  cluster: Pick<Cluster, 'id' | 'localId' | 'members'>,
  revision: Revision,
  patience?: Pick<HashRequest, 'moreMs'>,
) => Promise<readonly PeerReply[]>;

export function askPeersOver(remote: RemoteHashes, logger: Logger): AskPeers {
  return (cluster, revision, patience) => {
    const asked = { cluster: cluster.id, revision, ...patience };
    const failed = (peerURL: string, error: unknown): void =>
      logger.warn('failed hash kv request', {
        'local-member-id': hexId(cluster.localId),
        'requested-revision': revision,
        'remote-peer-endpoint': peerURL,
        error: reasonOf(error),
      });
    const others = cluster.members.filter(
      ({ id, peerURLs }) => id !== cluster.localId && peerURLs.length > 0,
    );
    return Promise.all(
      others.map((member) =>
        firstHash(member, async (peerURL) => {
          try {
            return { hash: await remote.hashAt(peerURL, asked), error: undefined };
          } catch (error) {
            failed(peerURL, error);
            return { hash: undefined, error };
          }
        }),
      ),
    );
  };
}

type Attempt = Pick<PeerReply, 'hash' | 'error'>;

async function firstHash(
  { id, peerURLs }: ClusterMember,
  ask: (peerURL: string) => Promise<Attempt>,
): Promise<PeerReply> {
  let last: Attempt = { hash: undefined, error: undefined };
  for (const peerURL of peerURLs) {
    last = await ask(peerURL);
    if (last.hash !== undefined) break;
  }
  return { id, peerURLs, ...last };
}
