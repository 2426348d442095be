/**
 * Compares KV hashes: hashes this member's keys at its current revision, asks its peers for their hash
 * at that revision (etcd's `/members/hashkv`), and then for their standing.
 */

import type { LogIndex, MemberId, Revision } from '../../../base/ids.ts';
import type { Clock } from '../../../base/ports/clock.ts';
import type { LogFields } from '../../../base/ports/logger.ts';
import { MvccError, type Store } from '../../../mvcc/index.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import { type ClusterMember, hexId } from '../../cluster/member.ts';
import type { PeerReply } from '../corruption/peer-hashes.ts';
import type { CallPeer } from '../peers/call-peer.ts';
import { type Ballot, countBallots, type OwnBallot, type Progress } from './hash-evidence.ts';
import { type AskHashes, collectHashes, type HashRoundPorts, isBehind } from './hash-round.ts';
import { type Standing, standingOf, votersOf } from './judge.ts';
import type { Provenance } from './provenance.ts';
import { requestSummary } from './summary-rpc.ts';
import type { LogExtent, Sighting } from './tied-states.ts';
import { type Comparison, ownStanding, tiedPeersOf } from './verdict.ts';

/** What a peer says about its state in the peer request `report`. */
export interface StateReport extends Progress {
  readonly isOutvoted: boolean;
  /** The backend came from a peer's snapshot, and no KV hash comparison has confirmed it since. */
  readonly isCopy: boolean;
  /**
   * The member has attempted a KV hash comparison since it started, and is not rejecting clients.
   * This does not prove its data correct. Always true without auto-repair.
   */
  readonly isTrusted: boolean;
  readonly log: LogExtent;
}

export type RequestReport = (
  peer: ClusterMember,
) => Promise<StateReport | 'unsupported' | 'stranger' | 'silent'>;

export interface HashComparisonPorts extends HashRoundPorts {
  readonly callPeer: CallPeer;
  readonly provenance: Provenance;
  /**
   * Given by auto-repair. Only reports show whether a peer's state may replace this member's, and
   * whether hashes have confirmed its copy.
   */
  readonly requestReport?: RequestReport | undefined;
}

/** The local side of a comparison. `appliedIndex` must match the store's current revision. */
export interface ComparedState {
  readonly store: Store;
  readonly cluster: Cluster;
  readonly appliedIndex: LogIndex;
  readonly clock: Clock;
  /** What summaries have shown. Called last, since they are compared during the scans too. */
  readonly summaries?: () => Pick<OwnBallot, 'unequal' | 'outvotedBy' | 'ownRevision'>;
}

export interface HashComparison extends Comparison {
  readonly donors: readonly MemberId[];
  readonly revision: Revision;
  /** KV hashes by member, including this one. A peer's hash is omitted if it is inconclusive. */
  readonly hashes: ReadonlyMap<MemberId, number>;
}

interface PeerState {
  readonly standing: Standing;
  readonly sighting?: Omit<Sighting, 'differs'>;
  readonly report?: StateReport;
}

/** A peer that could say where its state came from, but did not, may have a copy. */
const SILENT: PeerState = { standing: 'copy' };

/**
 * Every member of `peers` that responds hashes all its keys; the others count for neither side.
 * Resolves to undefined if the local hash cannot be computed now, as when a compaction overtakes it.
 */
export async function compareHashes(
  state: ComparedState,
  ports: HashComparisonPorts,
  peers: readonly { readonly id: MemberId }[] = state.cluster.members,
): Promise<HashComparison | undefined> {
  const { store, cluster, appliedIndex } = state;
  const { provenance } = ports;
  const revision = store.currentRevision;
  const round = await collectHashes(state, ports, peers);
  if (round === undefined) return undefined;
  const { hashed, replies, ask } = round;
  const ballots = await Promise.all(
    replies.map(async (reply): Promise<Ballot & PeerState> => {
      const { id, hash } = reply;
      // Do not wait for a second timeout from a peer whose hash request has failed.
      const isReachable =
        hash !== undefined || isBehind(reply) || state.summaries?.().outvotedBy.includes(id);
      const peer = isReachable === true ? await askState(cluster.member(id), ports) : SILENT;
      const ballot = { ...(peer ?? SILENT), id, hash: undefined, progress: peer?.report };
      // A KV hash depends on the compact revision, so it counts only if that is equal.
      if (peer !== undefined && hash?.compactRevision === hashed.compactRevision)
        return { ...ballot, hash: hash.hash };
      // A lagging peer in a tie rejects snapshots, so it may never reach this revision.
      const { report } = ballot;
      const mayBeTied = report?.isTrusted === false || tiedPeersOf(provenance.verdict).includes(id);
      if (report === undefined || !mayBeTied || !isBehind(reply)) return ballot;
      return { ...ballot, isPrefix: await compareAt(report.revision, reply, { store, ask }) };
    }),
  );
  const { verdict } = provenance;
  const voters = votersOf(cluster);
  const isCopy = provenance.isCopy(ports.requestReport === undefined ? 'summaries' : 'hashes');
  const own: OwnBallot = {
    id: cluster.localId,
    standing: ownStanding(verdict, isCopy, voters),
    hash: hashed.hash,
    isComparable: hashed.isComparable,
    isTrusted: verdict.state === 'trusted',
    appliedIndex,
    revision,
    ...(state.summaries?.() ?? { unequal: [], outvotedBy: [] }),
  };
  const judgement = countBallots(own, ballots, voters);
  const hashes = new Map([[own.id, own.hash]]);
  const sightings = new Map<string, Sighting>();
  for (const { id, hash, sighting } of ballots) {
    if (hash !== undefined && (own.isComparable || hash === own.hash)) hashes.set(id, hash);
    if (sighting !== undefined)
      sightings.set(hexId(id), { ...sighting, differs: judgement.differing.includes(id) });
  }
  return { ...judgement, evidence: 'hashes', voters, sightings, revision, hashes };
}

/**
 * Must run after the hash request, so that a peer that installs a snapshot in between counts as a copy.
 * Resolves to undefined if another member responds at the peer's address.
 */
export async function askState(
  peer: ClusterMember | undefined,
  { callPeer, requestReport }: Pick<HashComparisonPorts, 'callPeer' | 'requestReport'>,
): Promise<PeerState | undefined> {
  if (peer === undefined) return SILENT;
  const report = (await requestReport?.(peer)) ?? 'unsupported';
  if (typeof report === 'object')
    return { standing: standingOf(report.isOutvoted, report.isCopy), sighting: report, report };
  if (report !== 'unsupported') return report === 'silent' ? SILENT : undefined;
  const summary = await requestSummary(callPeer, peer, 0);
  if (summary === 'unsupported') return { standing: 'independent' };
  if (summary === undefined) return SILENT;
  const { standing, appliedIndex, log, isDiverged: isOutvoted } = summary;
  return { standing, sighting: { appliedIndex, log, isOutvoted } };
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

export function hashFields({ revision, hashes }: HashComparison): LogFields {
  return {
    revision,
    hashes: Object.fromEntries([...hashes].map(([id, hash]) => [hexId(id), hash])),
  };
}
