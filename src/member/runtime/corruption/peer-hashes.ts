/**
 * Gets the local KV hash and those of the peers. Peers are queried concurrently, and the URLs of
 * each peer in order.
 */
import { reasonOf } from '../../../base/error-text.ts';
import type { ClusterId, MemberId, Revision } from '../../../base/ids.ts';
import type { Logger } from '../../../base/ports/logger.ts';
import { MvccError, type Store, type StoreHash } from '../../../mvcc/index.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import { type ClusterMember, hexId } from '../../cluster/member.ts';

/** The local KV hash at the current revision. Rejects with MvccError or BackendError. */
export async function ownHash(store: Store): Promise<StoreHash> {
  const hashed = await store.hashKv(0);
  if (hashed instanceof MvccError) throw hashed;
  return hashed;
}

/** A peer's response to a hash request. */
export interface PeerHash {
  readonly currentRevision: number;
  readonly hash: number;
  /** -1 if the peer's store was never compacted. */
  readonly compactRevision: number;
  /** Revision up to which rows were hashed. */
  readonly hashRevision: number;
}

export interface HashRequest {
  /** The requester's cluster ID. Members of another cluster reject the request. */
  readonly cluster: ClusterId;
  /** Revision up to which rows are to be hashed. */
  readonly revision: Revision;
  /** Added to the request timeout. */
  readonly moreMs?: number;
}

/** The client for the peers' `/members/hashkv`. */
export interface RemoteHashes {
  /**
   * Rejects with {@link CorruptionError} if the peer responds without a hash, and with another
   * error if it does not respond.
   */
  hashAt(peerURL: string, request: HashRequest): Promise<PeerHash>;
}

/** The result of the hash request to one peer. */
export interface PeerReply {
  readonly id: MemberId;
  readonly peerURLs: readonly string[];
  /** Undefined if none of the peer's URLs returned a hash. */
  readonly hash: PeerHash | undefined;
  /** The error from the last URL, if there is no hash. */
  readonly error: unknown;
}

/** Requests the hashes of all peers that have a URL. A peer's failure is part of its reply. */
export type AskPeers = (
  cluster: Pick<Cluster, 'id' | 'localId' | 'members'>,
  revision: Revision,
  timeout?: Pick<HashRequest, 'moreMs'>,
) => Promise<readonly PeerReply[]>;

export function askPeersOver(remote: RemoteHashes, logger: Logger): AskPeers {
  return (cluster, revision, timeout) => {
    const request = { cluster: cluster.id, revision, ...timeout };
    const logFailure = (peerURL: string, error: unknown): void =>
      logger.warn('failed hash kv request', {
        'local-member-id': hexId(cluster.localId),
        'requested-revision': revision,
        'remote-peer-endpoint': peerURL,
        error: reasonOf(error, logger, 'peer'),
      });
    const others = cluster.members.filter(
      ({ id, peerURLs }) => id !== cluster.localId && peerURLs.length > 0,
    );
    return Promise.all(
      others.map((member) =>
        firstHash(member, async (peerURL) => {
          try {
            return { hash: await remote.hashAt(peerURL, request), error: undefined };
          } catch (error) {
            logFailure(peerURL, error);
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
