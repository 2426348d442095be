/**
 * The network side of a KV hash comparison. This member hashes its keys at its current revision,
 * asks every peer for its hash at that revision (etcd's `/members/hashkv`), and then for its
 * `report`. `repair-decision.ts` decides what the responses prove.
 *
 * The "vote" is local: it is no raft election, and each member holds its own about its own state.
 */

import type { LogIndex, MemberId, Revision } from '../../base/ids.ts';
import type { Clock } from '../../base/ports/clock.ts';
import type { Cluster } from '../../member/cluster/cluster.ts';
import { type ClusterMember, hexId } from '../../member/cluster/member.ts';
import type { PeerReply } from '../../member/runtime/corruption/peer-hashes.ts';
import {
  type AskHashes,
  collectHashes,
  comparableHash,
  type HashRoundPorts,
  isBehind,
} from '../../member/runtime/divergence/hash-round.ts';
import type { Verdict } from '../../member/runtime/divergence/judge.ts';
import type { Provenance } from '../../member/runtime/divergence/provenance.ts';
import { type Sighting } from '../../member/runtime/divergence/tied-states.ts';
import type { CallPeer } from '../../member/runtime/peers/call-peer.ts';
import { MvccError, type Store } from '../../mvcc/index.ts';
import { type ReportOutcome, requestReport } from './member-report.ts';
import { type Ballot, countBallots, type OwnBallot } from './repair-decision.ts';

export interface HashVotePorts extends HashRoundPorts {
  /** Sends the peer request `report`, which only etcd-ts with auto-rejoin serves. */
  readonly callPeer: CallPeer;
  readonly provenance: Provenance;
}

/** The local side of a comparison. `appliedIndex` must match the store's current revision. */
export interface ComparedState extends Pick<OwnBallot, 'outvotedBy' | 'ownRevision'> {
  readonly store: Store;
  readonly cluster: Cluster;
  readonly appliedIndex: LogIndex;
  readonly clock: Clock;
}

/** The result of a comparison, with the revision and applied index at which it was made. */
export interface HashVote extends Verdict {
  readonly revision: Revision;
  readonly appliedIndex: LogIndex;
  /** KV hashes by member, including this one. A peer's hash is omitted if it is inconclusive. */
  readonly hashes: ReadonlyMap<MemberId, number>;
  /** The peers that have sent a report, by their IDs in hex. */
  readonly sightings: ReadonlyMap<string, Sighting>;
}

/**
 * Compares this member's state with those of `peers`, learners included. Every member that
 * responds scans all its keys. Voters that are not in `peers` still count in the size of the majority.
 *
 * Resolves to undefined if the local hash cannot be computed now, for example because a compaction
 * has overtaken the revision. An unreachable peer is no error: it just counts for neither side.
 */
export async function holdHashVote(
  { store, cluster, appliedIndex, clock, outvotedBy = [], ownRevision }: ComparedState,
  ports: HashVotePorts,
  peers: readonly ClusterMember[] = cluster.members,
): Promise<HashVote | undefined> {
  const { provenance } = ports;
  const revision = store.currentRevision;
  const round = await collectHashes({ store, cluster, clock }, ports, peers);
  if (round === undefined) return undefined;
  const { hashed, replies, ask } = round;
  const ballots = await Promise.all(
    replies.map(async (reply): Promise<Ballot> => {
      const { id, hash } = reply;
      // Do not wait for a second timeout from a peer whose hash request has failed.
      const isReachable = hash !== undefined || isBehind(reply) || outvotedBy.includes(id);
      const report = await fetchReport(isReachable ? cluster.member(id) : undefined, ports);
      if (report === 'stranger') return { id, hash: undefined, report };
      if (comparableHash(reply, hashed) !== undefined) return { id, hash: hash?.hash, report };
      // A lagging peer with an unresolved hash mismatch rejects snapshots, so it may never reach
      // this revision. Compare at the peer's revision instead, or the mismatch could never be
      // resolved.
      const mayBeTied =
        typeof report === 'object' &&
        (!report.isTrusted || provenance.record.dissenters.includes(hexId(id)));
      const isPrefix =
        mayBeTied && isBehind(reply)
          ? await compareAt(report.revision, reply, { store, ask })
          : undefined;
      return { id, hash: undefined, report, isPrefix };
    }),
  );
  const { copyIndex, isOutvoted, dissenters } = provenance.record;
  const { localId: id, members } = cluster;
  const own = {
    id,
    hash: hashed.hash,
    isComparable: hashed.isComparable,
    isOutvotedOrTied: isOutvoted || dissenters.length > 0,
    isCopy: copyIndex > 0,
    appliedIndex,
    revision,
    outvotedBy,
    ownRevision,
  };
  const voters = members.filter(({ isLearner }) => !isLearner).map((voter) => voter.id);
  const hashes = new Map<MemberId, number>();
  for (const { id: of, hash } of [own, ...ballots]) {
    if (hash !== undefined && (own.isComparable || hash === own.hash)) hashes.set(of, hash);
  }
  const verdict = countBallots(own, ballots, voters);
  const sightings = new Map<string, Sighting>();
  for (const { id: of, report } of ballots) {
    if (typeof report !== 'object') continue;
    const differs = verdict.differing.includes(of);
    sightings.set(hexId(of), { appliedIndex: report.appliedIndex, log: report.log, differs });
  }
  return { ...verdict, revision, appliedIndex, hashes, sightings };
}

/**
 * Whether `peer` and this member have the same hash at an earlier revision. Undefined if either has
 * no hash there, their compact revisions differ, or the hashes differ but are not comparable.
 */
async function compareAt(
  revision: Revision,
  peer: PeerReply,
  { store, ask }: { store: Store; ask: AskHashes },
): Promise<boolean | undefined> {
  const [own, [reply]] = await Promise.all([store.hashKv(revision), ask([peer], revision)]);
  if (own instanceof MvccError || reply?.hash?.compactRevision !== own.compactRevision) {
    return undefined;
  }
  if (reply.hash.hash === own.hash) return true;
  return own.isComparable ? false : undefined;
}

/**
 * Requests a peer's report. Must run after the hash request, so that a peer that installs a
 * snapshot in between reports `isCopy`. In the other order, the hash of data copied from the leader
 * could count as independent evidence.
 */
async function fetchReport(
  peer: ClusterMember | undefined,
  { callPeer }: HashVotePorts,
): Promise<ReportOutcome> {
  return peer === undefined ? 'silent' : requestReport(callPeer, peer);
}

/** The log fields that describe a comparison. */
export function voteFields({ revision, hashes }: HashVote) {
  return {
    revision,
    hashes: Object.fromEntries([...hashes].map(([id, hash]) => [hexId(id), hash])),
  };
}
