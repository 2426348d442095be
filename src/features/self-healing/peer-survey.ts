/**
 * How a member without usable data finds out about the other initial members. It asks each for
 * etcd's `/members` and for its `report`, and classifies it as running, empty or silent.
 * `rejoin.ts` decides from the result.
 */
import type { ClusterId, MemberId } from '../../base/ids.ts';
import { type ClusterMember, hasPublished, hexId, nameOf } from '../../member/cluster/member.ts';
import { emptyReportOf } from '../../member/data-dir/empty-report.ts';
import {
  type FoundCluster,
  firstResponse,
  type RemoteCluster,
} from '../../member/data-dir/remote-cluster.ts';
import type { CallPeer } from '../../member/runtime/peers/call-peer.ts';
import { type MemberReport, requestReport } from './member-report.ts';

/** Timeout of `/members` at each peer URL, in addition to `networkMs`. */
const TIMEOUT_MS = 1000;

export interface SurveyPorts {
  readonly remote: RemoteCluster;
  /** Returns a peer RPC client for this cluster ID, whose timeout is extended by `networkMs`. */
  readonly peerCallerFor: (cluster: ClusterId, networkMs: number) => CallPeer;
}

export interface RunningPeer {
  /** The peer's entry in the initial cluster. Its ID may have changed since. */
  readonly peer: ClusterMember;
  /** The membership as this peer has applied it, which may be out of date. */
  readonly cluster: FoundCluster;
  /** Undefined for a peer without auto-rejoin. */
  readonly report: MemberReport | undefined;
}

export interface SilentPeer extends ClusterMember {
  /** The failed requests, each with its cause. */
  readonly errors: readonly string[];
}

export interface Survey {
  /** Peers that take part in raft, the one with the highest applied index first. */
  readonly running: readonly RunningPeer[];
  /** Peers that have no data, each with the cluster ID that it reports, if any. */
  readonly empty: ReadonlyMap<MemberId, ClusterId | undefined>;
  /** Whether `etcdutl-ts bootstrap` was run at one of the empty peers. */
  readonly permitsBootstrap: boolean;
  /** Peers that are down, unreachable or still starting. Any of them may have data. */
  readonly silent: readonly SilentPeer[];
}

/**
 * Asks all other initial members once, in parallel. `networkMs` allows for the round trips of a new
 * connection. Never rejects.
 */
export async function surveyPeers(
  others: readonly ClusterMember[],
  networkMs: number,
  { remote, peerCallerFor }: SurveyPorts,
): Promise<Survey> {
  const [running, silent]: [RunningPeer[], SilentPeer[]] = [[], []];
  const empty = new Map<MemberId, ClusterId | undefined>();
  let permitsBootstrap = false;
  await Promise.all(
    others.map(async (peer) => {
      const errors: string[] = [];
      const [cluster, waiting] = await Promise.all([
        firstResponse(peer.peerURLs, (url) => remote.cluster(url, TIMEOUT_MS + networkMs), errors),
        // A member that is still starting serves only `report`, and ignores the cluster ID.
        emptyReportOf(peer.id, peerCallerFor(0n, networkMs)(peer, 'report', '')),
      ]);
      if (cluster === undefined) {
        if (waiting === undefined) silent.push({ ...peer, errors });
        else empty.set(peer.id, parseId(waiting.cluster));
        permitsBootstrap ||= waiting?.permitsBootstrap === true;
        return;
      }
      const id = memberAt(peer.peerURLs, cluster)?.id ?? 0n;
      const report = await requestReport(peerCallerFor(cluster.id, networkMs), { ...peer, id });
      if (report === 'silent' || report === 'stranger') silent.push({ ...peer, errors });
      else running.push({ peer, cluster, report: report === 'unsupported' ? undefined : report });
    }),
  );
  const byName = (a: ClusterMember, b: ClusterMember): number => (a.name < b.name ? -1 : 1);
  // The peer with the highest applied index has the newest membership.
  const applied = ({ report }: RunningPeer): number => report?.appliedIndex ?? 0;
  running.sort((a, b) => applied(b) - applied(a) || byName(a.peer, b.peer));
  return { running, empty, permitsBootstrap, silent: silent.sort(byName) };
}

function parseId(hex: string): ClusterId | undefined {
  return /^[0-9a-f]{1,16}$/.test(hex) ? BigInt(`0x${hex}`) : undefined;
}

export function noResponse({ silent }: Survey): string {
  const names = `no response from ${silent.map(nameOf).join(', ')}`;
  return [names, ...silent.flatMap(({ errors }) => errors)].join('; ');
}

/**
 * Whether the peer may have data beyond its bootstrap entries. For a peer without a report,
 * published client URLs are the evidence.
 */
export function hasData({ cluster, report }: RunningPeer): boolean {
  if (report !== undefined) return report.hasData;
  return cluster.members.some(hasPublished);
}

/**
 * Whether any running peer knows that the member has started before: it has introduced itself with
 * `report`, or has published its client URLs.
 */
export function hasStarted({ id }: ClusterMember, { running }: Survey): boolean {
  return running.some(
    ({ cluster, report }) =>
      report?.mountPoints[hexId(id)] !== undefined ||
      cluster.members.some((one) => one.id === id && hasPublished(one)),
  );
}

/** The member that has any of these peer URLs. URLs are compared as text, without DNS. */
export function memberAt(
  urls: readonly string[],
  { members }: FoundCluster,
): ClusterMember | undefined {
  return members.find(({ peerURLs }) => peerURLs.some((url) => urls.includes(url)));
}
