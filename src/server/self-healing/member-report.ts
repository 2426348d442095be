/** The peer request `report`: what a member with auto-repair says about its state and its history. */
import type { LogIndex, Revision, Term } from '../../base/ids.ts';
import { RpcError } from '../../grpc/index.ts';
import type { ClusterMember } from '../cluster/member.ts';
import type { CallPeer } from '../member/tasks/task-ports.ts';
import { type ProvenanceRecord, parseLike } from './provenance.ts';

export interface MemberReport
  extends Pick<ProvenanceRecord, 'history' | 'isOutvoted' | 'mountPoints'> {
  /** The state came by snapshot, and no majority has confirmed it since. */
  readonly isCopy: boolean;
  /** The state has been compared since the start, and the member serves it. */
  readonly isTrusted: boolean;
  readonly term: Term;
  readonly appliedIndex: LogIndex;
  readonly revision: Revision;
  /** Nonces of the empty members that this process saw when it bootstrapped the cluster. */
  readonly nonces: readonly string[];
}

/** The response of a member that has no data and waits. The nonce identifies its process. */
export interface EmptyReport {
  readonly nonce: string;
}

/** The request of a member that has data; an empty member sends no text. */
export interface Introduction {
  readonly id: string;
  readonly mountPoints: readonly string[];
}

/** `unsupported`: the peer is etcd, an earlier etcd-ts, or runs without auto-repair. */
export type ReportOutcome = MemberReport | 'unsupported' | 'silent';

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

/** Never rejects. */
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

/** The nonce of a peer that has no data; undefined for any other peer. Never rejects. */
export async function requestNonce(
  callPeer: CallPeer,
  peer: ClusterMember,
): Promise<string | undefined> {
  const text = await callPeer(peer, 'report', '').catch(() => '');
  return parseLike<EmptyReport>({ nonce: '' }, text)?.nonce;
}

export function parseIntroduction(text: string): Introduction | undefined {
  return parseLike<Introduction>({ id: '', mountPoints: [] }, text);
}

export function isOtherHistory(one: string, other: string): boolean {
  return one !== '' && other !== '' && one !== other;
}
