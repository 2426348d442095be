/** The peer request `summary`. Its body is an applied index, and its response is JSON. */
import type { LogIndex, MemberId } from '../../../base/ids.ts';
import { type ClusterMember, hexId } from '../../cluster/member.ts';
import type { CallPeer } from '../peers/call-peer.ts';
import type { Summary } from './summary-history.ts';

export interface SummaryResponse {
  /** The responder's ID in hex. Another member can respond if an address is reused. */
  readonly id: string;
  /** The responder's summary at the requested index, if it has one. */
  readonly summary?: Summary | undefined;
  readonly appliedIndex: LogIndex;
  /**
   * The end of its raft log. Omitted until it has applied an entry of its own, since a wiped or
   * restored member may lack entries that its leader is about to send.
   */
  readonly lastIndex?: LogIndex | undefined;
  /** It has found that it differs from a quorum. */
  readonly isDiverged: boolean;
  /** The members, in hex, that differed from it while a quorum agreed with it. */
  readonly outvoted?: readonly string[];
}

export interface PeerSummary extends Omit<SummaryResponse, 'id'> {
  readonly id: MemberId;
}

/** Undefined if `peer` lacks the request, is silent, or responds with anything else. */
export async function requestSummary(
  callPeer: CallPeer,
  peer: ClusterMember,
  index: LogIndex,
): Promise<PeerSummary | undefined> {
  try {
    const response = JSON.parse(await callPeer(peer, 'summary', String(index))) as SummaryResponse;
    const { summary, appliedIndex, lastIndex = 0, outvoted = [] } = response;
    const fields = summary === undefined ? [] : [summary.revision, summary.keys, summary.digest];
    const isValid =
      Array.isArray(outvoted) && [appliedIndex, lastIndex, ...fields].every(Number.isInteger);
    return isValid && response.id === hexId(peer.id) ? { ...response, id: peer.id } : undefined;
  } catch {
    return undefined;
  }
}
