/** The peer request `summary`. Its body is an applied index, and its response is JSON. */

import type { LogIndex, MemberId } from '../../../base/ids.ts';

import { RpcError } from '../../../grpc/index.ts';
import { type ClusterMember, hexId } from '../../cluster/member.ts';
import type { CallPeer } from '../peers/call-peer.ts';
import { type CompactionEvidence, isCompactionEvidence } from './compaction-evidence.ts';
import { type Standing, standingOf } from './judge.ts';
import type { Summary } from './summary-history.ts';
import { areTies, isLogExtent, type LogExtent, type TiedStates } from './tied-states.ts';

export interface SummaryResponse {
  /** The responder's ID in hex. Another member can respond if an address is reused. */
  readonly id: string;
  /** The responder's summary at the requested index, if it has one. */
  readonly summary?: Summary | undefined;
  readonly appliedIndex: LogIndex;
  /**
   * The responder's last log index. Omitted until it has applied an entry that it proposed itself,
   * since a wiped or restored member may lack entries that its leader is about to send.
   */
  readonly lastIndex?: LogIndex | undefined;
  /** Whether the responder has found that its state differs from that of a quorum. */
  readonly isDiverged: boolean;
  /** Whether the responder's state is an unconfirmed copy. */
  readonly isCopy: boolean;
  /** The IDs, in hex, of the voters with which the responder is in a tie. */
  readonly undecided: readonly string[];
  /** The states of those voters. */
  readonly undecidedStates: TiedStates;
  readonly log: LogExtent;
  /** See `Compactor.keptHash`. 0.12.0 never sends it. */
  readonly compaction?: CompactionEvidence | undefined;
}

export interface PeerSummary extends Omit<SummaryResponse, 'id'> {
  readonly id: MemberId;
  readonly standing: Standing;
}

/** Undefined if `peer` is silent, or its response is invalid. */
export async function requestSummary(
  callPeer: CallPeer,
  peer: ClusterMember,
  index: LogIndex,
): Promise<PeerSummary | 'unsupported' | undefined> {
  try {
    const response = JSON.parse(await callPeer(peer, 'summary', String(index))) as SummaryResponse;
    const { summary, appliedIndex, lastIndex = 0, isDiverged, isCopy } = response;
    const fields = summary === undefined ? [] : [summary.revision, summary.keys, summary.digest];
    const isValid =
      typeof isCopy === 'boolean' &&
      areTies(response.undecided, response.undecidedStates) &&
      isLogExtent(response.log) &&
      isCompactionEvidence(response.compaction) &&
      [appliedIndex, lastIndex, ...fields].every(Number.isInteger);
    if (!isValid || response.id !== hexId(peer.id)) return undefined;
    return { ...response, id: peer.id, standing: standingOf(isDiverged, isCopy) };
  } catch (error) {
    return error instanceof RpcError && error.code === 'Unimplemented' ? 'unsupported' : undefined;
  }
}
