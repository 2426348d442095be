/**
 * What a member with auto-rejoin checks before it joins raft. Afterwards it would be too late: a
 * leader could overwrite its log or its state, which may be the only correct one.
 */

import type { Logger } from '../../base/ports/logger.ts';
import { type ClusterMember, hexId, nameOf } from '../../member/cluster/member.ts';
import { ServerError } from '../../member/cluster/server-error.ts';
import {
  type ComparedState,
  compareHashes,
  type HashComparisonPorts,
  hashFields,
} from '../../member/runtime/divergence/hash-comparison.ts';
import type { StartFinding } from '../../member/runtime/divergence/verdict.ts';
import { type Entry, EntryType } from '../../pb/index.ts';
import { requestReport } from './member-report.ts';
import { NO_MAJORITY } from './state-repair.ts';

export interface StartCheckPorts extends HashComparisonPorts {
  /** The peers to contact if the state has no membership yet, as on a member's first start. */
  readonly others: readonly ClusterMember[];
  /** Mount points of this member's data, for the peers to remember. */
  readonly mountPoints: readonly string[];
  /** The entries of this member's WAL. */
  readonly entries: readonly Entry[];
  /** Auto-repair is on. */
  readonly comparesHashes: boolean;
  readonly logger: Logger;
}

export interface StartCheck {
  /**
   * Whether a majority has decided, for this state or against it. If so, a mismatch in etcd's initial
   * corruption check does not fail the start.
   */
  readonly isDecided: boolean;
  /** For the member's `VerdictKeeper`, so that the member starts out rejecting clients. */
  readonly finding?: StartFinding;
}

const UNDECIDED: StartCheck = { isDecided: false };

/**
 * Introduces this member to its peers with `report`. With auto-repair, it compares KV hashes with
 * those that respond. Nothing is repaired here. Unreachable peers do not prevent the start, or a
 * cluster that is down could never come up.
 *
 * Rejects with SERVER_START_REFUSED if an earlier version has recorded that this member and a peer
 * are from different bootstraps. Their cluster IDs are equal, so the transport cannot tell.
 */
export async function checkStart(
  state: ComparedState,
  ports: StartCheckPorts,
): Promise<StartCheck> {
  const { callPeer, provenance, mountPoints, others, logger } = ports;
  const { localId, members } = state.cluster;
  const peers = members.length === 0 ? others : members.filter((one) => one.id !== localId);
  const own = { id: hexId(localId), mountPoints };
  const reports = await Promise.all(peers.map((peer) => requestReport(callPeer, peer, own)));
  const { history } = provenance.record;
  const strangers = peers.filter((_, at) => {
    const report = reports[at];
    return typeof report === 'object' && history !== '' && !['', history].includes(report.history);
  });
  if (strangers.length > 0) {
    throw new ServerError(
      'SERVER_START_REFUSED',
      `failed to join ${strangers.map(nameOf).join(', ')}: the cluster was bootstrapped twice with the same IDs, and this member's data is from the other bootstrap; the data was left unchanged`,
    );
  }
  if (members.length === 0 || !ports.comparesHashes) return UNDECIDED;
  // After a crash, each request in the WAL may be an acknowledged write that the backend lacks.
  const unapplied = ports.entries.filter(
    ({ index, type, data }) =>
      index > state.appliedIndex && type === EntryType.EntryNormal && (data?.length ?? 0) > 0,
  );
  const revision = state.store.currentRevision + unapplied.length;
  const covering = peers.filter(({ isLearner }, at) => {
    const report = reports[at];
    return !isLearner && typeof report === 'object' && report.revision >= revision;
  });
  if (2 * covering.length > members.filter(({ isLearner }) => !isLearner).length)
    provenance.coveredRevision = revision;
  // Skip the peers that did not respond, so that startup does not wait for a second timeout.
  const reachable = peers.filter((_, at) => reports[at] !== 'silent');
  if (reachable.length === 0) return UNDECIDED;
  const askReport = (peer: ClusterMember) => requestReport(callPeer, peer);
  const comparison = await compareHashes(state, { ...ports, requestReport: askReport }, reachable);
  // Only a running member ends a verdict, since it has the summaries too.
  if (comparison === undefined || comparison.isConfirmed)
    return { isDecided: comparison !== undefined };
  // If the majority may lack writes of the WAL, a later comparison allows the repair.
  const isCovered = unapplied.length === 0 || provenance.coveredRevision !== undefined;
  const donors = isCovered ? comparison.donors : [];
  const fields = hashFields(comparison);
  if (comparison.outvotedBy.length === 0 && comparison.differingVoters.length > 0)
    logger.error(NO_MAJORITY, fields);
  const finding = { comparison: { ...comparison, donors }, fields };
  return { isDecided: comparison.donors.length > 0, finding };
}
