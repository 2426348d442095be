/** The peer request `health`. */
import type { LogIndex, Revision, Term } from '../../../base/ids.ts';
import { RpcError } from '../../../grpc/index.ts';
import type { RevisionHash } from '../../../mvcc/index.ts';
import type { ClusterMember } from '../../cluster/member.ts';
import type { CallPeer } from '../peers/call-peer.ts';

/** What `--leader-priority` needs to know of a member. IDs are hexadecimal. */
export interface LeadershipReport {
  readonly priority: number;
  /** Whether the member serves clients, and has had no recent problem. */
  readonly canLead: boolean;
  /** The peers that respond to the member. */
  readonly reaches: readonly string[];
  /** The members that it has in backoff, because they lost leadership or failed to take it. */
  readonly delays: readonly string[];
  /** The latest terms that, as far as the member knows, began with an operator's transfer. */
  readonly requestedTerms?: readonly Term[];
}

/**
 * A member's health report, sent as JSON, in which `Infinity` becomes `null`. All fields are
 * optional: etcd reports none.
 */
export interface PeerReport {
  /**
   * The member's longest recent disk wait. This and `syncMs` are Infinity while the member rejects
   * clients because its state may have diverged.
   */
  readonly waitMs?: number | undefined;
  /** Like `waitMs`, but the real value even while the member rejects clients. */
  readonly diskWaitMs?: number;
  /** The member's worst recent fsync latency. */
  readonly syncMs?: number | undefined;
  /** The last index that the member has synced; 0 if it is stalled or cut off. */
  readonly syncedIndex?: LogIndex;
  readonly compactRevision?: Revision;
  /** See `DivergenceCheck.settledSummary`. */
  readonly summary?: string | undefined;
  /** See `Compactor.keptHash`. It only prompts a comparison. */
  readonly compaction?: RevisionHash | undefined;
  /** Sent only while some member has a priority. */
  readonly leadership?: LeadershipReport | undefined;
}

/**
 * Used only if the text has a `null`, which a healthy member's report does not: a reviver makes
 * `JSON.parse` several times slower.
 */
const nullToInfinity = (_: string, value: unknown): unknown => value ?? Infinity;

const NUMBERS = ['waitMs', 'diskWaitMs', 'syncMs', 'syncedIndex', 'compactRevision'] as const;

function parseReport(text: string): PeerReport {
  const report = {
    ...JSON.parse(text, text.includes('null') ? nullToInfinity : undefined),
  } as PeerReport;
  const hasTypes =
    NUMBERS.every((name) => typeof (report[name] ?? 0) === 'number') &&
    typeof (report.summary ?? '') === 'string';
  if (!hasTypes)
    throw new RpcError('Unavailable', 'the health report has a field of the wrong type');
  if (report.leadership === undefined) return report;
  const { priority, reaches, delays } = report.leadership;
  const isValid = Number.isInteger(priority) && Array.isArray(reaches) && Array.isArray(delays);
  return isValid ? report : { ...report, leadership: undefined };
}

/** Rejects if `peer` cannot be reached, or its report is invalid. A peer that responds with 404 gets an empty report. */
export async function requestReport(callPeer: CallPeer, peer: ClusterMember): Promise<PeerReport> {
  try {
    return parseReport(await callPeer(peer, 'health', ''));
  } catch (error) {
    if (error instanceof RpcError && error.code === 'Unimplemented') return {};
    throw error;
  }
}
