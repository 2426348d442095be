/** Checks whether the cluster would accept this member: as a new one, or with the ID in its WAL. */
import { existsSync, readdirSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import type { MemberId } from '../../base/ids.ts';
import { type ClusterMember, hexId } from '../cluster/member.ts';
import type { Config } from '../config/config.ts';
import { initialClusterOf } from '../config/initial-cluster.ts';
import { type BootstrapPorts, planBootstrap } from '../storage/bootstrap-plan.ts';
import type { FoundCluster, RemoteCluster } from '../storage/remote-cluster.ts';
import { PEER_TIMEOUT_MS } from './check-cluster.ts';
import type { EtcdData } from './check-data.ts';
import type { Report } from './report.ts';

/** The phase `plan`, which only reads, for a member without a WAL. */
export async function checkNewMember(
  config: Config,
  ports: BootstrapPorts,
  report: Report,
): Promise<void> {
  for (const directory of dataNearby(resolve(config.dataDir)))
    report.warn(`data: ${directory} has a member's data; is that the intended --data-dir?`);
  if (config.discovery !== undefined || config.selfHealing.autoRejoin) {
    await initialClusterOf(config, ports.names);
    report.skip('new member: the outcome of discovery or auto-rejoin, which change the cluster');
    return;
  }
  const plan = await planBootstrap(config, ports);
  const views = await clusterViews(plan.others, ports.remote);
  const known = views.flatMap(({ members }) => members).filter(({ id }) => id === plan.member);
  if (known.some(({ clientURLs }) => clientURLs.length > 0))
    report.error(`new member: ${hexId(plan.member)} has run before, and its data is not here`);
  else if (plan.others.length > 0 && views.length === 0)
    report.skip('new member: whether it has run before, since no other member responds');
}

/** The usual mistake is a `--data-dir` that is one level off. */
function dataNearby(dataDir: string): string[] {
  const children = existsSync(dataDir) ? readdirSync(dataDir) : [];
  return [dirname(dataDir), ...children.map((name) => resolve(dataDir, name))].filter((path) =>
    existsSync(resolve(path, 'member/snap')),
  );
}

/** A member that was removed while it was down learns that only from the others. */
export async function checkMembership(
  config: Config,
  { local, membership: { members, removed } }: EtcdData,
  remote: RemoteCluster,
  report: Report,
): Promise<void> {
  if (config.forceNewCluster) return;
  const others = members.filter(({ id }) => id !== local);
  const views = await clusterViews(others, remote);
  const lists = ({ members: listed }: FoundCluster, id: MemberId): boolean =>
    listed.some((member) => member.id === id);
  if (removed.includes(local) || (views.length > 0 && !views.some((view) => lists(view, local)))) {
    const text = `membership: ${hexId(local)} has been removed from the cluster`;
    if (config.selfHealing.autoRejoin) report.warn(text);
    else report.error(text);
  } else if (others.length > 0 && views.length === 0)
    report.skip('membership: whether this member has been removed, since no other one responds');
  const learners = members.filter(({ isLearner }) => isLearner).length;
  if (learners > config.maxLearners)
    report.warn(`membership: ${learners} learners, but max-learners is ${config.maxLearners}`);
}

/** The member lists of those that respond. */
async function clusterViews(
  members: readonly ClusterMember[],
  remote: RemoteCluster,
): Promise<FoundCluster[]> {
  const results = await Promise.allSettled(
    members.map(({ peerURLs }) =>
      Promise.any(peerURLs.map((url) => remote.cluster(url, PEER_TIMEOUT_MS))),
    ),
  );
  return results.flatMap((result) => (result.status === 'fulfilled' ? [result.value] : []));
}
