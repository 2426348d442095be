/**
 * Collects this member's KV hash at its current revision, and those of its peers at that revision.
 */
import { CodedError } from '../../../base/coded-error.ts';
import type { MemberId, Revision } from '../../../base/ids.ts';
import type { Clock } from '../../../base/ports/clock.ts';
import type { Scheduler } from '../../../base/ports/scheduler.ts';
import { MvccError, type Store, type StoreHash } from '../../../mvcc/index.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import type { AskPeers, PeerReply } from '../corruption/peer-hashes.ts';

/**
 * A peer may apply an entry shortly after this member. One that has not reached the revision is
 * asked again this many times, {@link CATCH_UP_MS} apart.
 */
const CATCH_UP_TRIES = 3;
const CATCH_UP_MS = 100;

export type AskHashes = (peers: readonly { id: MemberId }[], at: Revision) => ReturnType<AskPeers>;

export interface HashRoundPorts {
  /** Requests KV hashes, which etcd serves too. */
  readonly askPeers: AskPeers;
  readonly scheduler: Scheduler;
}

export interface HashRound {
  readonly hashed: StoreHash;
  readonly replies: readonly PeerReply[];
  /** For further requests, with the timeout of this round. */
  readonly ask: AskHashes;
}

/**
 * Expensive: this member scans all its keys, and so may every peer. Resolves to undefined if
 * the local hash cannot be computed now, for example because a compaction has overtaken the
 * revision.
 */
export async function collectHashes(
  { store, cluster, clock }: { store: Store; cluster: Cluster; clock: Clock },
  { askPeers, scheduler }: HashRoundPorts,
  peers: readonly { id: MemberId }[],
): Promise<HashRound | undefined> {
  const sinceMs = clock.monotonicMs();
  const revision = store.currentRevision;
  const hashed = await store.scanHashKv(revision);
  if (hashed instanceof MvccError) return undefined;
  // Extend the timeout by what hashing took here. A peer hashes for one request at a time, and all
  // members may be asking it at once.
  const moreMs = 2 * cluster.members.length * (clock.monotonicMs() - sinceMs);
  const ask: AskHashes = (some, at) => {
    const members = some.flatMap(({ id }) => cluster.member(id) ?? []);
    return askPeers({ id: cluster.id, localId: cluster.localId, members }, at, { moreMs });
  };
  let replies = await ask(peers, revision);
  for (let tries = 0; tries < CATCH_UP_TRIES && replies.some(isBehind); tries++) {
    await new Promise<void>((resolve) => scheduler.after(CATCH_UP_MS, resolve));
    replies = withNewer(replies, await ask(replies.filter(isBehind), revision));
  }
  if (hashed.compactRevision === revision) {
    // A peer that has cached the hash of this compaction responds with that hash, which has the
    // previous compact revision. Asking for revision 0 forces a new scan. Waiting for the next
    // revision is not an option, because a CORRUPT alarm blocks writes.
    const isAtRevision = ({ hash }: PeerReply): boolean => hash?.currentRevision === revision;
    const stale = replies.filter(
      (one) => isAtRevision(one) && one.hash?.compactRevision !== revision,
    );
    replies = withNewer(replies, (await ask(stale, 0)).filter(isAtRevision));
  }
  return { hashed, replies, ask };
}

/** `replies`, each replaced by the same peer's reply in `newer` if there is one. */
function withNewer(replies: readonly PeerReply[], newer: readonly PeerReply[]): PeerReply[] {
  return replies.map((reply) => newer.find(({ id }) => id === reply.id) ?? reply);
}

/** Whether the peer responded that it has not reached the requested revision. */
export function isBehind({ error }: PeerReply): boolean {
  if (!(error instanceof CodedError)) return false;
  return error.code === 'CORRUPTION_PEER_BEHIND' || error.code === 'MVCC_FUTURE_REVISION';
}
