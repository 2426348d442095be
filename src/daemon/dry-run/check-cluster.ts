/** Checks how this member would fit into its cluster, and what it would change there. */
import { readFile } from 'node:fs/promises';
import { messageOf } from '../../base/error-text.ts';
import { readRootPassword } from '../../member/authn/root-password.ts';
import { applyDifference } from '../../member/cluster/apply-differences.ts';
import { CLUSTER_VERSION_MIN } from '../../member/cluster/check-version.ts';
import { type ClusterMember, nameOf } from '../../member/cluster/member.ts';
import { CLUSTER_VERSION } from '../../member/cluster/release.ts';
import {
  isDecided,
  isLower,
  type MemberVersions,
  minorText,
  nextClusterVersion,
  rollbackAdvice,
} from '../../member/cluster/versions.ts';
import type { Config } from '../../member/config/config.ts';
import { votersPeers } from '../../member/data-dir/take-over-peers.ts';
import { etcdQueries } from '../../server/peer/rpc/http-etcd-queries.ts';
import type { HttpRemoteCluster } from '../../server/peer/rpc/http-remote-cluster.ts';
import { takeOverCheck } from '../start/preconditions.ts';
import type { EtcdData } from './check-data.ts';
import type { Report } from './report.ts';

export const PEER_TIMEOUT_MS = 3000;
/** Go's and OpenSSL's texts for a handshake that either side has rejected. */
const TLS_FAILURE = /\b(?:tls|x509): |certificate|SSL routines/;

/** A young cluster has not decided its version, and will take that of its oldest member. */
export function currentVersion(
  stored: string | undefined,
  reported: readonly MemberVersions[],
): string | undefined {
  const oldest = nextClusterVersion({
    current: undefined,
    servers: reported.map(({ server }) => server),
  });
  return [stored, ...reported.map(({ cluster }) => cluster), oldest].find(isDecided);
}

export function checkVersion(version: string | undefined, config: Config, report: Report): void {
  if (version === undefined)
    return report.skip('version: neither the data nor a member has the cluster version');
  const limit = config.maxClusterVersion ?? CLUSTER_VERSION;
  const text = `version: the cluster is at ${minorText(version)}`;
  if (isLower(limit, version)) {
    report.warn(`${text}, which --max-cluster-version ${minorText(limit)} does not lower`);
  } else if (isLower(version, limit)) {
    report.warn(
      `${text}, and will rise to ${minorText(limit)} once all members have migrated. The old etcd ` +
        `cannot start after that: ${rollbackAdvice(version, limit)}`,
    );
  } else report.ok(`${text}, and stays there`);
}

/** Checks each member's release and health, which also tests the peer certificates of both sides. */
export async function checkPeers(
  members: readonly ClusterMember[],
  {
    config,
    data,
    remote,
  }: { config: Config; data: EtcdData | undefined; remote: HttpRemoteCluster },
  report: Report,
): Promise<MemberVersions[]> {
  const states = await Promise.all(members.map((member) => stateOf(member, remote)));
  const responding = states.filter(({ versions }) => versions !== undefined);
  const voters = states.filter(({ member }) => !member.isLearner);
  // Only a migration must reach every member. Otherwise a quorum shows that this member's certificates work.
  const hasQuorum = voters.filter((voter) => responding.includes(voter)).length > voters.length / 2;
  for (const state of states) reportState(state, data !== undefined || !hasQuorum, report);
  const staying = voters.filter(({ member, isHealthy }) => isHealthy && member.id !== data?.local);
  const isVoter = voters.some(({ member }) => member.id === data?.local);
  if (isVoter && voters.length > 1 && staying.length <= voters.length / 2)
    report.warn(
      `quorum: while this member is stopped, only ${staying.length} of ${voters.length} voters are healthy, and the cluster does not serve`,
    );
  const reached = responding.map(({ member }) => member);
  if (data === undefined) await warnOfOldReleases(reached, remote, report);
  else {
    const others = votersPeers(data.local, data.membership);
    const check = takeOverCheck(config, remote);
    await report.check('releases', () => check(data, others));
  }
  return states.flatMap(({ versions }) => versions ?? []);
}

/** Only etcd's database shows whether auth is enabled. */
async function warnOfOldReleases(
  members: readonly ClusterMember[],
  remote: HttpRemoteCluster,
  report: Report,
): Promise<void> {
  const peers = await etcdQueries(remote).releases(members);
  const found = applyDifference({ isAuthEnabled: true, alarms: [] }, peers);
  if (found === undefined) return;
  const outcome =
    'a new voter would not start, and a learner would exit when it is promoted, unless it is the second voter';
  report.warn(`releases: ${found.cause}, and ${outcome}; ${found.remedy}`);
}

interface PeerState {
  readonly member: ClusterMember;
  readonly isHealthy: boolean;
  readonly versions?: MemberVersions;
  /** Why there are no versions. */
  readonly causes?: string;
}

async function stateOf(member: ClusterMember, remote: HttpRemoteCluster): Promise<PeerState> {
  const { peerURLs, isLearner } = member;
  try {
    const versions = await Promise.any(
      peerURLs.map((url) => remote.versions(url, PEER_TIMEOUT_MS)),
    );
    return {
      member,
      versions,
      isHealthy: isLearner || (await remote.servesRead(peerURLs, PEER_TIMEOUT_MS)),
    };
  } catch (error) {
    return {
      member,
      isHealthy: false,
      causes: (error as AggregateError).errors.map(messageOf).join('; '),
    };
  }
}

function reportState(
  { member, isHealthy, versions, causes = '' }: PeerState,
  isTlsFatal: boolean,
  report: Report,
): void {
  const topic = `member ${JSON.stringify(nameOf(member))}`;
  if (versions === undefined) {
    if (isTlsFatal && TLS_FAILURE.test(causes)) report.error(`${topic}: ${causes}`);
    else report.warn(`${topic}: unreachable: ${causes}`);
    return;
  }
  const text = `${topic}: reports version ${JSON.stringify(versions.server)}`;
  const supported = `${minorText(CLUSTER_VERSION_MIN)} to ${minorText(CLUSTER_VERSION)}`;
  if (isLower(versions.server, CLUSTER_VERSION_MIN))
    report.error(`${text}; upgrade it to etcd ${supported} first`);
  else if (isLower(CLUSTER_VERSION, versions.server))
    report.warn(`${text}, but only etcd ${supported} is supported`);
  else if (isHealthy) report.ok(text);
  else report.warn(`${text}, but is not healthy: it serves no linearizable read`);
}

/** Warns of settings with which this one member changes the whole cluster. */
export async function checkClusterWideSettings(
  config: Config,
  data: EtcdData | undefined,
  report: Report,
): Promise<void> {
  const { selfHealing, rootPasswordFile } = config;
  const enablesAuth = rootPasswordFile !== '' && data?.isAuthEnabled !== true;
  const effects: [isSet: boolean, effect: string][] = [
    [
      enablesAuth,
      "root-password-file sets root's password and enables authentication, which locks out clients without credentials",
    ],
    [
      rootPasswordFile !== '' && !enablesAuth,
      'root-password-file enables authentication again if it is ever disabled',
    ],
    [config.forceNewCluster, 'force-new-cluster removes all other members'],
    [
      config.enableV2,
      'enable-v2 moves the v2 keys into the v3 key space, where etcd does not serve them at /v2/',
    ],
    [config.dropsV2Content, 'v2-deprecation discards the v2 keys'],
    [
      selfHealing.autoReclaimRetentionMs !== undefined,
      'auto-reclaim-space compacts history, and disarms NOSPACE',
    ],
    [selfHealing.autoPromoteLearners, 'auto-promote-learners makes learners voters'],
    [selfHealing.autoRejoin, 'auto-rejoin replaces members that have lost their data'],
    [selfHealing.autoJoinUrls.length > 0, 'auto-join-urls lets members add themselves'],
    [selfHealing.autoRepairIntervalMs > 0, 'auto-repair-interval can raise the CORRUPT alarm'],
  ];
  for (const [isSet, effect] of effects) if (isSet) report.warn(`whole cluster: ${effect}`);
  if (enablesAuth) await readRootPassword(rootPasswordFile, readFile);
}
