/**
 * How a member without usable data finds out about the other initial members. It asks each for
 * etcd's `/members` and for its `report`, and classifies it as running, empty or silent.
 * `rejoin.ts` decides from the result.
 */
import type { ClusterId } from '../../base/ids.ts';
import { type ClusterMember, hexId } from '../cluster/member.ts';
import type { InitialCluster } from '../config/initial-cluster.ts';
import { urlTexts } from '../config/member-url.ts';
import type { CallPeer } from '../member/tasks/task-ports.ts';
import { type FoundCluster, firstAnswer, type RemoteCluster } from '../storage/remote-cluster.ts';
import { type MemberReport, requestEmptyReport, requestReport } from './member-report.ts';

/** Timeout of `/members` at each peer URL, beyond the time for the network. */
const TIMEOUT_MS = 1000;

export interface SurveyPorts {
  readonly remote: RemoteCluster;
  /** Returns a sender of peer requests that carry this cluster ID. An empty member has none yet. */
  readonly askIn: (cluster: ClusterId) => CallPeer;
}

export interface RunningPeer {
  /** Built from the initial cluster: only the name and the peer URLs are real. */
  readonly peer: ClusterMember;
  /** The membership as this peer has applied it, which may be out of date. */
  readonly cluster: FoundCluster;
  /** Undefined for a peer without auto-repair. */
  readonly report: MemberReport | undefined;
}

export interface Survey {
  /** Peers that take part in raft, the one with the highest applied index first. */
  readonly running: readonly RunningPeer[];
  /** One nonce for each peer that has confirmed that it has no data. */
  readonly nonces: readonly string[];
  /** Peers that are down, unreachable or still starting. Any of them may have data. */
  readonly silent: readonly ClusterMember[];
  /** Those of `silent` that wait without data, but with an initial cluster of another size. */
  readonly mismatched: readonly ClusterMember[];
}

/**
 * Asks all other initial members once, in parallel. `networkMs` allows for the round trips of a new
 * connection. Never rejects.
 */
export async function surveyPeers(
  { own, members }: InitialCluster,
  networkMs: number,
  { remote, askIn }: SurveyPorts,
): Promise<Survey> {
  const [running, nonces, silent]: [RunningPeer[], string[], ClusterMember[]] = [[], [], []];
  const mismatched: ClusterMember[] = [];
  const others = members.filter(({ name }) => name !== own.name);
  await Promise.all(
    others.map(async ({ name, peerUrls }) => {
      const peerURLs = urlTexts(peerUrls);
      const peer = { id: 0n, name, peerURLs, clientURLs: [], isLearner: false };
      const cluster = await firstAnswer(peerURLs, (url) =>
        remote.cluster(url, TIMEOUT_MS + networkMs),
      );
      if (cluster === undefined) {
        // A member that is still starting serves only `report`, and ignores the cluster ID.
        const empty = await requestEmptyReport(askIn(0n), peer);
        // A peer with another initial cluster would bootstrap a second cluster.
        const isOther = (empty?.size ?? members.length) !== members.length;
        if (isOther) mismatched.push(peer);
        if (empty === undefined || isOther) silent.push(peer);
        else nonces.push(empty.nonce);
        return;
      }
      const report = await requestReport(askIn(cluster.id), peer);
      if (report === 'silent') silent.push(peer);
      else running.push({ peer, cluster, report: report === 'unsupported' ? undefined : report });
    }),
  );
  const byName = (a: ClusterMember, b: ClusterMember): number => (a.name < b.name ? -1 : 1);
  // The peer that has applied most has the newest membership.
  const applied = ({ report }: RunningPeer): number => report?.appliedIndex ?? 0;
  running.sort((a, b) => applied(b) - applied(a) || byName(a.peer, b.peer));
  return { running, nonces, silent: silent.sort(byName), mismatched: mismatched.sort(byName) };
}

/**
 * Whether the peer may have seen an election, and so may hold committed writes. A cluster is
 * bootstrapped at term 1. For a peer without a report, published client URLs are the evidence:
 * publishing them takes a committed entry.
 */
export function hasHistory({ cluster, report }: RunningPeer): boolean {
  if (report !== undefined) return report.term > 1;
  return cluster.members.some(({ clientURLs }) => clientURLs.length > 0);
}

/**
 * Whether any running peer knows that the member has started before: it has introduced itself with
 * `report`, or has published its client URLs.
 */
export function hasStarted({ id }: ClusterMember, { running }: Survey): boolean {
  return running.some(
    ({ cluster, report }) =>
      report?.mountPoints[hexId(id)] !== undefined ||
      cluster.members.some((one) => one.id === id && one.clientURLs.length > 0),
  );
}

/** The member that has any of these peer URLs. URLs are compared as text, without DNS. */
export function memberAt(
  urls: readonly string[],
  { members }: FoundCluster,
): ClusterMember | undefined {
  return members.find(({ peerURLs }) => peerURLs.some((url) => urls.includes(url)));
}
