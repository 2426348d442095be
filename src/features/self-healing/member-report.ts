/**
 * The peer request `report`, by which members with auto-rejoin learn whether a peer has data,
 * where its state came from, and how far it has applied.
 *
 * The request is an {@link Introduction} or empty. A running member responds with a
 * {@link MemberReport}, a member that waits without data with an `EmptyReport`. All three are
 * JSON, so their field names are part of the wire format.
 */

import type { Term } from '../../base/ids.ts';
import { isStringArray, parseLike } from '../../base/parse-like.ts';
import { RpcError } from '../../grpc/index.ts';
import { type ClusterMember, hexId } from '../../member/cluster/member.ts';
import type { StateReport } from '../../member/runtime/divergence/hash-comparison.ts';
import type { ProvenanceRecord } from '../../member/runtime/divergence/provenance.ts';
import { isLogExtent } from '../../member/runtime/divergence/tied-states.ts';
import type { CallPeer } from '../../member/runtime/peers/call-peer.ts';

/** The response of a running member. */
export interface MemberReport
  extends StateReport,
    Pick<ProvenanceRecord, 'history' | 'mountPoints'> {
  /** Hex ID of the member that responds. */
  readonly id: string;
  /** The member has seen an election, or was restored. */
  readonly hasData: boolean;
  readonly term: Term;
}

/**
 * The request of a member that has data. The peer remembers that member `id` (in hex) has started,
 * and on which volumes, in case that member later comes up empty.
 */
export interface Introduction {
  readonly id: string;
  readonly mountPoints: readonly string[];
}

/**
 * - `unsupported`: the peer responded with 404. It is etcd, or runs without auto-rejoin.
 * - `stranger`: another member responded, as it can when an address is reused.
 * - `silent`: any other failure, or a response that is not a {@link MemberReport}. Nothing may be
 *   concluded from it.
 */
export type ReportOutcome = MemberReport | 'unsupported' | 'stranger' | 'silent';

/** The fields and types that {@link parseLike} requires of a response. */
const MODEL: MemberReport = {
  id: '',
  hasData: false,
  history: '',
  isOutvoted: false,
  mountPoints: {},
  isCopy: false,
  isTrusted: false,
  term: 0,
  appliedIndex: 0,
  revision: 0,
  log: { lastIndex: 0, syncedIndex: 0, installedIndex: 0 },
};

/**
 * Requests the report of `peer`, and sends this member's ID and mount points if `own` is given. If
 * `peer.id` is 0, the responder's ID is not checked. Never rejects.
 */
export async function requestReport(
  callPeer: CallPeer,
  peer: ClusterMember,
  own?: Introduction,
): Promise<ReportOutcome> {
  try {
    const text = await callPeer(peer, 'report', own === undefined ? '' : JSON.stringify(own));
    const report = parseLike(MODEL, text);
    if (report === undefined || !isLogExtent(report.log)) return 'silent';
    if (!Object.values(report.mountPoints).every(isStringArray)) return 'silent';
    return peer.id === 0n || report.id === hexId(peer.id) ? report : 'stranger';
  } catch (error) {
    return error instanceof RpcError && error.code === 'Unimplemented' ? 'unsupported' : 'silent';
  }
}

/** Parses the body of a `report` request; undefined if it is empty or malformed. */
export function parseIntroduction(text: string): Introduction | undefined {
  const introduction = parseLike<Introduction>({ id: '', mountPoints: [] }, text);
  return isStringArray(introduction?.mountPoints) ? introduction : undefined;
}
