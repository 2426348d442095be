/** The peer request `health`, and the two requests that earlier versions have in its place. */
import type { LogIndex, Revision, Term } from '../../../base/ids.ts';
import { RpcError } from '../../../grpc/index.ts';
import type { ClusterMember } from '../../cluster/member.ts';
import type { CallPeer } from '../peers/call-peer.ts';

/** What `--leader-priority` needs to know of a member. IDs are hexadecimal. */
export interface LeadershipReport {
  readonly priority: number;
  /** Whether it serves, and has had no recent problem. */
  readonly canLead: boolean;
  /** The members that respond to it. */
  readonly reaches: readonly string[];
  /** The members that are in backoff, by its record. */
  readonly delays: readonly string[];
  /** The latest terms that it knows an operator's transfer to have begun. */
  readonly requestedTerms?: readonly Term[];
}

/** As JSON, in which `Infinity` is `null`. etcd reports nothing, and earlier versions the durations. */
export interface PeerReport {
  /** The longest recent wait for its disk. Infinity under the condition `state`, as is `syncMs`. */
  readonly waitMs?: number | undefined;
  /** The same wait, whatever its state. */
  readonly diskWaitMs?: number;
  /** Its worst recent fsync latency. */
  readonly syncMs?: number | undefined;
  /** The end of its synced log; 0 if it is stalled or cut off. */
  readonly syncedIndex?: LogIndex;
  readonly compactRevision?: Revision;
  /** See `DivergenceCheck.settledSummary`. */
  readonly summary?: string | undefined;
  /** Sent only while some member has a priority. */
  readonly leadership?: LeadershipReport | undefined;
}

/** A reviver makes parsing several times slower, and a healthy member's report needs none. */
const nullToInfinity = (_: string, value: unknown): unknown => value ?? Infinity;

function parseReport(text: string): PeerReport {
  const report = {
    ...JSON.parse(text, text.includes('null') ? nullToInfinity : undefined),
  } as PeerReport;
  if (report.leadership === undefined) return report;
  const { priority, reaches, delays } = report.leadership;
  const isValid = Number.isInteger(priority) && Array.isArray(reaches) && Array.isArray(delays);
  return isValid ? report : { ...report, leadership: undefined };
}

/** Rejects if `peer` cannot be reached. A 404 shows that it can. */
export async function requestReport(callPeer: CallPeer, peer: ClusterMember): Promise<PeerReport> {
  const ask = (rpc: 'health' | 'wait-ms' | 'sync-ms'): Promise<string | undefined> =>
    callPeer(peer, rpc, '').catch((error: unknown) => {
      if (error instanceof RpcError && error.code === 'Unimplemented') return undefined;
      throw error;
    });
  const text = await ask('health');
  if (text !== undefined) return parseReport(text);
  const texts = await Promise.all([ask('wait-ms'), ask('sync-ms')]);
  const [waitMs, syncMs] = texts.map((ms) => (ms === undefined ? undefined : Number(ms)));
  return { waitMs, syncMs };
}
