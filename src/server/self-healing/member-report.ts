/**
 * The peer request `report`, by which members with auto-repair learn what a KV hash does not show:
 * where a peer's state came from, and how far it has applied.
 *
 * The request is an {@link Introduction} or empty. A running member responds with a
 * {@link MemberReport}, a member that waits without data with an {@link EmptyReport}. All three are
 * JSON, so their field names are part of the wire format.
 */
import type { LogIndex, Revision, Term } from '../../base/ids.ts';
import { RpcError } from '../../grpc/index.ts';
import type { ClusterMember } from '../cluster/member.ts';
import type { CallPeer } from '../member/tasks/task-ports.ts';
import { type ProvenanceRecord, parseLike } from './provenance.ts';

/** The response of a running member. The inherited fields come from its provenance record. */
export interface MemberReport
  extends Pick<ProvenanceRecord, 'history' | 'isOutvoted' | 'mountPoints'> {
  /** The state was installed from a snapshot, and no comparison has confirmed it since. */
  readonly isCopy: boolean;
  /**
   * The member has attempted a comparison since it started, and is neither outvoted nor in a
   * dispute. That is weaker than confirmed: the comparison may have been inconclusive.
   */
  readonly isTrusted: boolean;
  /** The raft term. Above 1, the cluster has held an election. */
  readonly term: Term;
  readonly appliedIndex: LogIndex;
  readonly revision: Revision;
  /**
   * Nonces of the empty peers that this process saw when it bootstrapped the cluster. A peer that
   * finds its own nonce here may still bootstrap; see `rejoin.ts`.
   */
  readonly nonces: readonly string[];
}

/** The response of a member that has no data and waits. The nonce identifies its process. */
export interface EmptyReport {
  readonly nonce: string;
  /** With auto-join, the size of the cluster that it would bootstrap. */
  readonly size?: number | undefined;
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
 * - `unsupported`: the peer responded with 404. It is etcd, an earlier etcd-ts, or runs without
 *   auto-repair.
 * - `silent`: any other failure, or a response that is not a {@link MemberReport}. Nothing may be
 *   concluded from it.
 */
export type ReportOutcome = MemberReport | 'unsupported' | 'silent';

/** The fields and types that {@link parseLike} requires of a response. */
const MODEL: MemberReport = {
  history: '',
  isOutvoted: false,
  mountPoints: {},
  isCopy: false,
  isTrusted: false,
  term: 0,
  appliedIndex: 0,
  revision: 0,
  nonces: [],
};

/** Requests the report of `peer`, and introduces this member if `own` is given. Never rejects. */
export async function requestReport(
  callPeer: CallPeer,
  peer: ClusterMember,
  own?: Introduction,
): Promise<ReportOutcome> {
  try {
    const text = await callPeer(peer, 'report', own === undefined ? '' : JSON.stringify(own));
    return parseLike(MODEL, text) ?? 'silent';
  } catch (error) {
    return error instanceof RpcError && error.code === 'Unimplemented' ? 'unsupported' : 'silent';
  }
}

/** Resolves to the nonce of a peer that waits without data, else to undefined. Never rejects. */
export async function requestEmptyReport(
  callPeer: CallPeer,
  peer: ClusterMember,
): Promise<EmptyReport | undefined> {
  const text = await callPeer(peer, 'report', '').catch(() => '');
  return parseLike<EmptyReport>({ nonce: '' }, text);
}

/** Parses the body of a `report` request; undefined if it is empty or malformed. */
export function parseIntroduction(text: string): Introduction | undefined {
  return parseLike<Introduction>({ id: '', mountPoints: [] }, text);
}

/** Whether two history IDs are known to differ. An empty ID is unknown, and conflicts with none. */
export function isOtherHistory(one: string, other: string): boolean {
  return one !== '' && other !== '' && one !== other;
}
