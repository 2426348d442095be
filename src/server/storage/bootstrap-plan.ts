/**
 * Decides who a member without data is and what its log begins with: the founders of a new cluster,
 * or nothing, for a member that joins a cluster and gets everything from its leader.
 */

import { defined } from '../../base/assert.ts';
import { messageOf } from '../../base/error-text.ts';
import { clusterId, memberId } from '../cluster/ids.ts';
import { type ClusterMember, hexId } from '../cluster/member.ts';
import { ServerError } from '../cluster/server-error.ts';
import { type Config, requestTimeoutMs } from '../config/config.ts';
import type { DiscoveryConfig } from '../config/discovery-config.ts';
import {
  discoveredCluster,
  type InitialCluster,
  type InitialMember,
  initialClusterOf,
} from '../config/initial-cluster.ts';
import { urlTexts } from '../config/member-url.ts';
import type { NameResolver } from '../config/name-resolver.ts';
import { checkVersions, ownIdIn } from './join.ts';
import type { StorageIdentity } from './open-storage.ts';
import { type FoundCluster, firstAnswer, type RemoteCluster } from './remote-cluster.ts';

/** Time that each member of a new cluster has to say that this one has been in it before. */
const FOUNDED_TIMEOUT_MS = 1000;
/** Time that a member of the cluster to join has to name the cluster's members. */
const JOIN_TIMEOUT_MS = 10_000;

export interface BootstrapPlan extends StorageIdentity {
  /** The first members of a new cluster; undefined for one that is joined. */
  readonly founders: readonly ClusterMember[] | undefined;
  /** The other members, to be connected to before the log names any. */
  readonly others: readonly ClusterMember[];
}

/** The entry of a member at a discovery service. */
export interface Registration {
  /** Id of the member, in hex. */
  readonly id: string;
  /** Its peer URLs: `name=URL`, or several such pairs separated by commas. */
  readonly peers: string;
}

export interface BootstrapPorts {
  readonly names: NameResolver;
  readonly remote: RemoteCluster;
  /** Enters this member at a discovery service; resolves with what all members have entered. */
  readonly discover: (config: DiscoveryConfig, own: Registration) => Promise<readonly string[]>;
}

/** Makes the plan that the flags ask for. Rejects with CONFIG_INVALID or SERVER_START_REFUSED. */
export async function planBootstrap(config: Config, ports: BootstrapPorts): Promise<BootstrapPlan> {
  const initial = await initialClusterOf(config, ports.names);
  return config.initialClusterState === 'new'
    ? planFounding(config, initial, ports)
    : planJoining(config, initial, ports);
}

async function planFounding(
  config: Config,
  listed: InitialCluster,
  ports: BootstrapPorts,
): Promise<BootstrapPlan> {
  const initial = await wholeCluster(config, listed, ports);
  const plan = foundingPlan(config, initial);
  // All at once: members that start together accept connections but do not respond yet, and their
  // timeouts would add up.
  const responses = othersUrls(initial).map((url) =>
    ports.remote.cluster(url, FOUNDED_TIMEOUT_MS).catch(() => undefined),
  );
  let found: FoundCluster | undefined;
  for (const response of responses) found ??= await response;
  const known = found?.members.find(({ id }) => id === plan.member);
  // Without its data, the member has forgotten its votes and what it acknowledged: it must come
  // back as a new one.
  if (known !== undefined && known.clientURLs.length > 0) {
    throw refused(`member ${hexId(plan.member)} has already been bootstrapped`);
  }
  return plan;
}

export interface FoundingPlan extends BootstrapPlan {
  readonly founders: readonly ClusterMember[];
}

/** The plan for a new cluster, with the IDs that etcd derives from the flags. */
export function foundingPlan(config: Config, initial: InitialCluster): FoundingPlan {
  const founders = initial.members.map(({ name, peerUrls }): ClusterMember => {
    const peerURLs = urlTexts(peerUrls);
    const id = memberId(peerURLs, config.initialClusterToken);
    return { id, peerURLs, isLearner: false, name, clientURLs: [] };
  });
  const own = defined(
    founders.find(({ name }) => name === config.name),
    'the initial cluster holds this member',
  );
  const others = founders.filter((founder) => founder !== own);
  return { member: own.id, cluster: clusterId(founders.map(({ id }) => id)), founders, others };
}

/**
 * The members that a discovery service names, if there is one; `listed` holds only this member
 * then.
 */
export async function wholeCluster(
  { discovery, initialClusterToken }: Config,
  listed: InitialCluster,
  { discover }: BootstrapPorts,
): Promise<InitialCluster> {
  if (discovery === undefined) return listed;
  const { name, peerUrls } = listed.own;
  const texts = urlTexts(peerUrls);
  const own = {
    id: hexId(memberId(texts, initialClusterToken)),
    peers: texts.map((text) => `${name}=${text}`).join(','),
  };
  try {
    return discoveredCluster(await discover(discovery, own), name);
  } catch (error) {
    throw refused(`failed to join discovery cluster (${messageOf(error)})`, error);
  }
}

async function planJoining(
  config: Config,
  initial: InitialCluster,
  { names, remote }: BootstrapPorts,
): Promise<BootstrapPlan> {
  const found = await firstAnswer(othersUrls(initial), (url) =>
    remote.cluster(url, JOIN_TIMEOUT_MS),
  );
  if (found === undefined) {
    const reason = 'could not retrieve cluster information from the given URLs';
    throw refused(`cannot fetch cluster info from peer urls: ${reason}`);
  }
  const members = inOrder(initial.members, config.initialClusterToken);
  const member = await ownIdIn(found, { ...initial, members }, names);
  const others = found.members.filter(({ id }) => id !== member);
  await checkVersions(others, remote, requestTimeoutMs(config));
  if (found.members.filter(({ isLearner }) => isLearner).length > config.maxLearners) {
    throw refused('membership: too many learner members in cluster');
  }
  return { member, cluster: found.id, founders: undefined, others };
}

/**
 * Sorts members by the ids that they would have in a new cluster: etcd's order, which its errors
 * show.
 */
function inOrder(members: readonly InitialMember[], token: string): InitialMember[] {
  const idOf = ({ peerUrls }: InitialMember): bigint => memberId(urlTexts(peerUrls), token);
  return [...members].sort((a, b) => (idOf(a) < idOf(b) ? -1 : 1));
}

function othersUrls({ own, members }: InitialCluster): string[] {
  return members
    .filter(({ name }) => name !== own.name)
    .flatMap(({ peerUrls }) => urlTexts(peerUrls))
    .sort();
}

function refused(message: string, cause?: unknown): ServerError {
  return new ServerError('SERVER_START_REFUSED', message, cause);
}
