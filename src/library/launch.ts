/** Plans the members of `startEtcd` and `startCluster`. */
import { setTimeout as sleep } from 'node:timers/promises';
import { retry } from '../base/retry.ts';
import { ServerError } from '../member/cluster/server-error.ts';
import { ConfigError } from '../member/config/errors.ts';
import { ListenError } from '../server/net/listen-on.ts';
import { useHardwareCrc } from '../server/platform/hardware-crc.ts';
import type { ClusterOptions, Etcd, EtcdCluster, EtcdMember, EtcdOptions } from './api.ts';
import { withDefaults } from './default-options.ts';
import type { EmbeddedMember } from './embedded-member.ts';
import type { FlagOptions } from './flag-options.ts';
import { MemberGroup } from './member-group.ts';

/** Far more than any cluster has. It bounds the ports and directories that a mistake can take. */
export const CLUSTER_SIZE_MAX = 64;

/** The names of `MemberIdentityOption`, for callers without types. */
const IDENTITY_OPTION =
  /^(name$|dataDir|walDir|forceNewCluster|listen|advertise|initialAdvertise|initialCluster|discovery)/;

/** How often, and how long apart, the leader is looked up while elections are in progress. */
const LEADER_ATTEMPTS = 10;
const LEADER_RETRY_MS = 50;
const START_ATTEMPTS = 10;

export async function launchSingle({ log, ...options }: EtcdOptions): Promise<Etcd> {
  const { etcd } = await startGroup(async (group) => [await withDefaults(options, group)], log);
  return etcd;
}

export async function launchCluster(
  size: number,
  { log, ...options }: ClusterOptions,
): Promise<EtcdCluster> {
  checkCluster(size, options);
  const { etcd, members } = await startGroup(async (group) => {
    const all: FlagOptions[] = [];
    for (let number = 1; number <= size; number++)
      all.push(await withDefaults({ ...options, name: `member-${number}` }, group));
    const peers = all.map(({ name, listenPeerUrls }) => `${name}=${String(listenPeerUrls)}`);
    return all.map((one) => ({ ...one, initialCluster: peers.join() }));
  }, log);
  return { ...etcd, members, leader: () => findLeader(members) };
}

/** Starts again with other ports if another process takes one between its probe and the listen. */
function startGroup(
  plan: (group: MemberGroup) => Promise<FlagOptions[]>,
  log: EtcdOptions['log'],
): Promise<{ etcd: Etcd; members: EmbeddedMember[] }> {
  useHardwareCrc();
  let group: MemberGroup;
  const attempt = async () => {
    group = new MemberGroup();
    return { etcd: await group.start(() => plan(group), log), members: group.members };
  };
  const delayMs = (error: unknown, failures: number): number | undefined => {
    const { port = 0 } =
      error instanceof ListenError ? ((error.cause as { port?: number } | undefined) ?? {}) : {};
    return group.chosenPorts.has(port) && failures < START_ATTEMPTS ? 0 : undefined;
  };
  return retry(attempt, { delayMs, pause: () => Promise.resolve() });
}

function checkCluster(size: number, options: object): void {
  if (!Number.isInteger(size) || size < 1 || size > CLUSTER_SIZE_MAX) {
    const text = `the size of a cluster must be a whole number from 1 to ${CLUSTER_SIZE_MAX}`;
    throw new ConfigError('CONFIG_USAGE', text);
  }
  for (const [name, value] of Object.entries(options)) {
    if (value !== undefined && IDENTITY_OPTION.test(name))
      throw new ConfigError('CONFIG_USAGE', `option ${name} cannot be set for a whole cluster`);
  }
}

function findLeader(members: readonly EmbeddedMember[]): Promise<EtcdMember> {
  const attempt = async (): Promise<EtcdMember> => {
    const server = members.find((member) => member.server !== undefined)?.server;
    const id = await server?.confirmedLeader();
    const leader = members.find((member) => id !== undefined && member.server?.id === id);
    if (leader !== undefined) return leader;
    throw new ServerError('SERVER_NO_LEADER', 'no running member is the leader');
  };
  return retry(attempt, {
    pause: sleep,
    // A read that has timed out has already waited for two elections.
    delayMs: (error, failures) =>
      failures < LEADER_ATTEMPTS && !isTimeout(error) ? LEADER_RETRY_MS : undefined,
  });
}

function isTimeout(error: unknown): boolean {
  return error instanceof ServerError && error.code.startsWith('SERVER_TIMEOUT');
}
