/** The cluster that the flags or a discovery service describe, with the IDs that etcd derives. */
import { defined } from '../../base/assert.ts';
import { CodedError } from '../../base/coded-error.ts';
import { messageOf } from '../../base/error-text.ts';
import { clusterId, memberId } from '../cluster/ids.ts';
import { type ClusterMember, hexId } from '../cluster/member.ts';
import { ServerError, startRefused } from '../cluster/server-error.ts';
import { type Config } from '../config/config.ts';
import type { DiscoveryConfig } from '../config/discovery-config.ts';
import { discoveredCluster, type InitialCluster } from '../config/initial-cluster.ts';
import { urlTexts } from '../config/member-url.ts';
import type { NameResolver } from '../config/name-resolver.ts';
import type { BootstrapPlan } from '../data-dir/bootstrap.ts';

const ID_TAKEN_HINT =
  'This member has registered before, but its data is not here. Do not delete its registration: ' +
  'voting under its old ID could lose acknowledged writes. Attach its volume, or run ' +
  'etcdutl-ts member replace, and use the settings that it prints instead of --discovery. ' +
  'If the cluster has never had a leader, start all members with new data directories and a new discovery URL';

/** A member's registration with a discovery service. */
export interface Registration {
  /** Id of the member, in hex. */
  readonly id: string;
  /** Its peer URLs: `name=URL`, or several such pairs separated by commas. */
  readonly peers: string;
}

export interface DiscoveryPorts {
  readonly names: NameResolver;
  /**
   * Registers this member with a discovery service, and resolves with all members' registrations.
   */
  readonly discover: (config: DiscoveryConfig, own: Registration) => Promise<readonly string[]>;
}

export interface NewClusterPlan extends BootstrapPlan {
  readonly initialMembers: readonly ClusterMember[];
  readonly own: ClusterMember;
  /** The ID has not run before, since v2 discovery lets it register only once, unless its key is deleted. */
  readonly hasNewId: boolean;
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
    own,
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
  { discover }: DiscoveryPorts,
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
    throw isTaken
      ? startRefused(message, ID_TAKEN_HINT)
      : new ServerError('SERVER_START_REFUSED', message, error);
  }
}
