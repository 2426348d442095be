/**
 * Determines the identity of a member that has no data, and how its raft log starts: with the
 * initial members of a new cluster, or empty if it joins a cluster and gets everything from the
 * leader.
 */

import { defined } from '../../base/assert.ts';
import { CodedError } from '../../base/coded-error.ts';
import { messageOf } from '../../base/error-text.ts';
import { clusterId, memberId } from '../cluster/ids.ts';
import { type ClusterMember, hexId } from '../cluster/member.ts';
import { ServerError, startRefused } from '../cluster/server-error.ts';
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
import { firstResponse, type RemoteCluster } from './remote-cluster.ts';

/** Timeout for fetching the member list from each peer of the cluster to join. */
const JOIN_TIMEOUT_MS = 10_000;

const ID_TAKEN_HINT =
  'This member has registered before, but its data is not here. Do not delete its registration: ' +
  'voting under its old ID could lose acknowledged writes. Attach its volume, or run ' +
  'etcdutl-ts member replace, and use the settings that it prints instead of --discovery. ' +
  'If the cluster has never had a leader, start all members with new data directories and a new discovery URL';

export interface BootstrapPlan extends StorageIdentity {
  /** The initial members of a new cluster; undefined when joining an existing one. */
  readonly initialMembers: readonly ClusterMember[] | undefined;
  /** The other members, to connect to before the raft log lists any. */
  readonly others: readonly ClusterMember[];
  /** The ID has not run before, since v2 discovery lets it register only once, unless its key is deleted. */
  readonly hasNewId?: boolean;
}

/** A member's registration with a discovery service. */
export interface Registration {
  /** Id of the member, in hex. */
  readonly id: string;
  /** Its peer URLs: `name=URL`, or several such pairs separated by commas. */
  readonly peers: string;
}

export interface BootstrapPorts {
  readonly names: NameResolver;
  readonly remote: RemoteCluster;
  /**
   * Registers this member with a discovery service, and resolves with all members' registrations.
   */
  readonly discover: (config: DiscoveryConfig, own: Registration) => Promise<readonly string[]>;
}

/**
 * Builds the plan from the flags. `FirstStart` must then show that its ID has not run before.
 * Rejects with CONFIG_INVALID or SERVER_START_REFUSED.
 */
export async function planBootstrap(config: Config, ports: BootstrapPorts): Promise<BootstrapPlan> {
  const initial = await initialClusterOf(config, ports.names);
  return config.initialClusterState === 'new'
    ? newClusterPlan(config, await resolveInitialCluster(config, initial, ports))
    : planJoining(config, initial, ports);
}

export interface NewClusterPlan extends BootstrapPlan {
  readonly initialMembers: readonly ClusterMember[];
}

/** The plan for a new cluster, with the IDs that etcd derives from the flags. */
export function newClusterPlan(config: Config, initial: InitialCluster): NewClusterPlan {
  const initialMembers = initial.members.map(({ name, peerUrls }): ClusterMember => {
    const peerURLs = urlTexts(peerUrls);
    const id = memberId(peerURLs, config.initialClusterToken);
    return { id, peerURLs, isLearner: false, name, clientURLs: [] };
  });
  const own = defined(
    initialMembers.find(({ name }) => name === config.name),
    'the initial cluster must include this member',
  );
  const others = initialMembers.filter((initialMember) => initialMember !== own);
  return {
    member: own.id,
    cluster: clusterId(initialMembers.map(({ id }) => id)),
    initialMembers,
    others,
    hasNewId: config.discovery?.api === 'v2',
  };
}

/**
 * The initial cluster: `listed`, or the result of discovery if that is configured. In that case
 * `listed` contains only this member.
 */
export async function resolveInitialCluster(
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
    const message = `failed to join discovery cluster (${messageOf(error)})`;
    const isTaken = error instanceof CodedError && error.code === 'DISCOVERY_ID_TAKEN';
    throw isTaken ? startRefused(message, ID_TAKEN_HINT) : startupError(message, error);
  }
}

async function planJoining(
  config: Config,
  initial: InitialCluster,
  { names, remote }: BootstrapPorts,
): Promise<BootstrapPlan> {
  const errors: string[] = [];
  const found = await firstResponse(
    remotePeerUrls(initial),
    (url) => remote.cluster(url, JOIN_TIMEOUT_MS),
    errors,
  );
  if (found === undefined) {
    const reason = 'could not retrieve cluster information from the given URLs';
    throw startRefused(
      `cannot fetch cluster info from peer urls: ${reason}`,
      errors.join('; ') || '--initial-cluster has no other member',
    );
  }
  const members = sortById(initial.members, config.initialClusterToken);
  const member = await ownIdIn(found, { ...initial, members }, names);
  const others = found.members.filter(({ id }) => id !== member);
  await checkVersions(others, remote, requestTimeoutMs(config));
  if (found.members.filter(({ isLearner }) => isLearner).length > config.maxLearners) {
    throw startupError('membership: too many learner members in cluster');
  }
  return { member, cluster: found.id, initialMembers: undefined, others };
}

/** Sorts members by the IDs they would have in a new cluster, the order that etcd's errors show. */
function sortById(members: readonly InitialMember[], token: string): InitialMember[] {
  const idOf = ({ peerUrls }: InitialMember): bigint => memberId(urlTexts(peerUrls), token);
  return [...members].sort((a, b) => (idOf(a) < idOf(b) ? -1 : 1));
}

function remotePeerUrls({ own, members }: InitialCluster): string[] {
  return members
    .filter(({ name }) => name !== own.name)
    .flatMap(({ peerUrls }) => urlTexts(peerUrls))
    .sort();
}

function startupError(message: string, cause?: unknown): ServerError {
  return new ServerError('SERVER_START_REFUSED', message, cause);
}
