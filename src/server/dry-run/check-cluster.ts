/** Checks how this member would fit into its cluster, and what it would change there. */
import { readFile } from 'node:fs/promises';
import { messageOf } from '../../base/error-text.ts';
import { readRootPassword } from '../authn/root-password.ts';
import { type ClusterMember, hexId } from '../cluster/member.ts';
import { CLUSTER_VERSION } from '../cluster/release.ts';
import { isLower, minorText, rollbackAdvice } from '../cluster/versions.ts';
import type { Config } from '../config/config.ts';
import type { RemoteCluster } from '../storage/remote-cluster.ts';
import type { EtcdData } from './check-data.ts';
import type { Report } from './report.ts';

export const PEER_TIMEOUT_MS = 3000;
/** Go's and OpenSSL's texts for a handshake that either side has rejected. */
const TLS_FAILURE = /\b(?:tls|x509): |certificate|SSL routines/;

export function checkVersion(version: string | undefined, config: Config, report: Report): void {
  if (version === undefined) return;
  const limit = config.maxClusterVersion ?? CLUSTER_VERSION;
  const text = `version: the cluster is at ${minorText(version)}`;
  if (isLower(limit, version)) {
    report.warn(`${text}, which --max-cluster-version ${minorText(limit)} does not lower`);
  } else if (isLower(version, limit)) {
    report.warn(
      `${text}, and will rise to ${minorText(limit)} once all members have migrated. The old etcd ` +
        `cannot start after that: ${rollbackAdvice(version)}`,
    );
  } else report.ok(`${text}, and stays there`);
}

/** Requests each member's version, which also tests the peer certificates of both sides. */
export async function checkPeers(
  members: readonly ClusterMember[],
  remote: RemoteCluster,
  report: Report,
): Promise<void> {
  const requests = members.map(({ peerURLs }) =>
    Promise.any(peerURLs.map((url) => remote.versions(url, PEER_TIMEOUT_MS))),
  );
  for (const [at, result] of (await Promise.allSettled(requests)).entries()) {
    const { name, id } = members[at] as ClusterMember;
    const topic = `member ${JSON.stringify(name || hexId(id))}`;
    if (result.status === 'fulfilled') {
      report.ok(`${topic}: reports version ${JSON.stringify(result.value.server)}`);
      continue;
    }
    const causes = (result.reason as AggregateError).errors.map(messageOf).join('; ');
    if (TLS_FAILURE.test(causes)) report.error(`${topic}: ${causes}`);
    else report.warn(`${topic}: unreachable: ${causes}`);
  }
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
