/** What a member without usable data finds out about the other initial members. */
import type { ClusterId } from '../../base/ids.ts';
import { type ClusterMember, hexId } from '../cluster/member.ts';
import type { InitialCluster } from '../config/initial-cluster.ts';
import { urlTexts } from '../config/member-url.ts';
import type { CallPeer } from '../member/tasks/task-ports.ts';
import { type FoundCluster, firstAnswer, type RemoteCluster } from '../storage/remote-cluster.ts';
import { type MemberReport, requestNonce, requestReport } from './member-report.ts';

const TIMEOUT_MS = 1000;

export interface SurveyPorts {
  readonly remote: RemoteCluster;
  readonly askIn: (cluster: ClusterId) => CallPeer;
}

export interface RunningPeer {
  readonly peer: ClusterMember;
  /** The membership as this peer has applied it, which may be out of date. */
  readonly cluster: FoundCluster;
  /** Undefined for a peer without auto-repair. */
  readonly report: MemberReport | undefined;
}

export interface Survey {
  readonly running: readonly RunningPeer[];
  /** Nonces of the peers that have no data. */
  readonly nonces: readonly string[];
  readonly silent: readonly ClusterMember[];
}

/** Never rejects. */
export async function surveyPeers(
  { own, members }: InitialCluster,
  { remote, askIn }: SurveyPorts,
): Promise<Survey> {
  const [running, nonces, silent]: [RunningPeer[], string[], ClusterMember[]] = [[], [], []];
  const others = members.filter(({ name }) => name !== own.name);
  await Promise.all(
    others.map(async ({ name, peerUrls }) => {
      const peerURLs = urlTexts(peerUrls);
      const peer = { id: 0n, name, peerURLs, clientURLs: [], isLearner: false };
      const cluster = await firstAnswer(peerURLs, (url) => remote.cluster(url, TIMEOUT_MS));
      if (cluster === undefined) {
        const nonce = await requestNonce(askIn(0n), peer);
        if (nonce === undefined) silent.push(peer);
        else nonces.push(nonce);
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
  return { running, nonces, silent: silent.sort(byName) };
}

/** Whether the peer may have seen an election. A peer without a report shows that by client URLs. */
export function hasHistory({ cluster, report }: RunningPeer): boolean {
  if (report !== undefined) return report.term > 1;
  return cluster.members.some(({ clientURLs }) => clientURLs.length > 0);
}

/** Whether any peer knows that the member has started before. */
export function hasStarted({ id }: ClusterMember, { running }: Survey): boolean {
  return running.some(
    ({ cluster, report }) =>
      report?.mountPoints[hexId(id)] !== undefined ||
      cluster.members.some((one) => one.id === id && one.clientURLs.length > 0),
  );
}

export function memberAt(
  urls: readonly string[],
  { members }: FoundCluster,
): ClusterMember | undefined {
  return members.find(({ peerURLs }) => peerURLs.some((url) => urls.includes(url)));
}
