/** The member's services, other than raft, that the peer port exposes to other members. */
import type { LeaseId, MemberId } from '../../../base/ids.ts';
import type { LeaseInfo } from '../../../lease/index.ts';
import type { ClusterMember } from '../../../member/cluster/member.ts';
import type { PeerHash } from '../../../member/runtime/corruption/peer-hashes.ts';
import type { MemberView } from '../../../member/runtime/member-view.ts';
import type { ExtensionRpc } from '../../../member/runtime/peers/call-peer.ts';
import type { LeaderDone } from '../../../member/runtime/peers/leader-requests.ts';
import type { Caller, Store } from '../../../mvcc/index.ts';
import { MvccError } from '../../../mvcc/index.ts';
import type { TermProof } from '../../../raft/index.ts';
import type { VersionView } from '../../http/responses.ts';

export interface PeerServices {
  readonly version: VersionView;
  readonly membership: PeerMembership;
  readonly hashes: PeerHashes;
  /** The hash that a majority of the voters has stored for a compaction, if there is one. */
  readonly votersHash: (revision: number) => Promise<PeerHash | undefined>;
  readonly leases: PeerLeases;
  /** Serves the `ExtensionRpc`s that need no flag. Undefined for any other request. */
  readonly respond: (rpc: string, text: string) => string | Promise<string> | undefined;
  readonly isStalled: () => boolean;
  /** Also true until a joining member finds itself in the membership. */
  readonly isLearner: () => boolean;
  /**
   * Serves `/downgrade/enabled` after a linearizable read, and rejects if the read fails. A joining
   * member that receives `true` starts only if the cluster version is one minor above its own.
   */
  readonly downgradeEnabled: () => Promise<boolean>;
}

export interface PeerMembership {
  /** All members, sorted by ID. */
  members(): readonly ClusterMember[];
  /**
   * Promotes a learner, which only the leader can do, and resolves with the resulting membership.
   * Rejects with MEMBERSHIP_ID_NOT_FOUND, MEMBERSHIP_NOT_LEARNER, SERVER_LEARNER_NOT_READY, or any
   * other error.
   *
   * It needs no auth token. The forwarding member has checked its caller, who may have only a
   * certificate, and a peer can propose any membership change through raft anyway.
   */
  promote(id: MemberId): Promise<readonly ClusterMember[]>;
}

/** KV hashes, for the corruption checks of other members. */
export interface PeerHashes {
  /**
   * The hash at a revision, 0 for the current one. Rejects with MVCC_COMPACTED or
   * MVCC_FUTURE_REVISION.
   */
  hashAt(revision: number, caller?: Caller): Promise<PeerHash>;
}

/**
 * The leader's lease operations, to which followers forward their clients' requests. They reject
 * with a ServerError if the entries that they depend on are not applied in time.
 */
export interface PeerLeases {
  /**
   * Renews a lease; resolves with its TTL in seconds. Rejects with LEASE_NOT_FOUND or
   * LEASE_NOT_PRIMARY.
   */
  renew(id: LeaseId, proof?: TermProof): Promise<number>;
  /**
   * The remaining TTL and the keys of a lease; undefined if the lease does not exist. Rejects with
   * LEASE_NOT_PRIMARY.
   */
  timeToLive(
    id: LeaseId,
    options: { withKeys: boolean },
    proof?: TermProof,
  ): Promise<LeaseInfo | undefined>;
  readonly visitKeys: Store['visitKeys'];
}

/** Implements the peer services for a local member. */
export function memberServices(member: MemberView, version: VersionView): PeerServices {
  const { leases, reconfiguration } = member;
  return {
    version,
    membership: {
      members: () => member.cluster.members,
      promote: (id) =>
        new Promise((resolve, reject) => {
          reconfiguration.promote(id, (outcome) => {
            if (outcome.error === undefined) resolve(outcome.members);
            else reject(outcome.error);
          });
        }),
    },
    hashes: { hashAt: (revision, caller) => hashAt(member, revision, caller) },
    votersHash: (revision) => member.etcdPeers.votersHash(revision),
    leases: {
      renew: (id, proof) => promised((done) => leases.renewAsLeader(id, done, proof)),
      timeToLive: (id, { withKeys }, proof) =>
        promised((done) => leases.timeToLiveAsLeader(id, withKeys, done, proof)),
      visitKeys: (keys, visit) => member.store.visitKeys(keys, visit),
    },
    respond: (rpc, text) => respond(member, rpc, text),
    isStalled: () => member.health.disk.stall !== undefined,
    isLearner: () => member.cluster.member(member.cluster.localId)?.isLearner !== false,
    // Always false, after the read. With `true`, etcd 3.5 members could join only before the
    // cluster version is lowered, and would then exit while replaying the raft log
    // (docs/decisions/0007).
    downgradeEnabled: () =>
      new Promise((resolve, reject) => {
        member.linearizable({ run: () => resolve(false), fail: reject });
      }),
  };
}

function respond(
  member: MemberView,
  rpc: string,
  text: string,
): ReturnType<PeerServices['respond']> {
  switch (rpc as ExtensionRpc) {
    case 'log-tail':
      return member.logTail.report();
    case 'health':
      return JSON.stringify({
        ...member.health.report,
        leadership: member.leaderPriority.report,
        summary: member.divergence.settledSummary,
        compaction: member.divergence.compaction,
      });
    case 'summary':
      return member.divergence.respond(text);
    default:
      return undefined;
  }
}

function promised<T>(request: (done: LeaderDone<T>) => void): Promise<T> {
  return new Promise((resolve, reject) => {
    request((result) =>
      result.error === undefined ? resolve(result.value) : reject(result.error),
    );
  });
}

async function hashAt(member: MemberView, revision: number, caller?: Caller): Promise<PeerHash> {
  const hashed = await member.store.hashKv(revision, caller);
  if (hashed instanceof MvccError) throw hashed;
  const { currentRevision, hash, compactRevision } = hashed;
  return { currentRevision, hash, compactRevision, hashRevision: hashed.revision };
}
