/**
 * Decides the version of the cluster, which tells members and clients what all servers can do: that
 * of the oldest server, such as 3.5 while one of three members is not upgraded to 3.6. The leader
 * looks at all servers when its term begins, and every 4 s, as etcd's does.
 */
import type { Logger } from '../../../base/ports/logger.ts';
import type { Scheduler, Timer } from '../../../base/ports/scheduler.ts';
import type { ClusterMember } from '../../cluster/member.ts';
import { ETCD_VERSION } from '../../cluster/release.ts';
import { minorText, nextClusterVersion } from '../../cluster/versions.ts';
import { firstAnswer, type RemoteCluster } from '../../storage/remote-cluster.ts';
import type { MemberView } from '../member-view.ts';

/** Time between two looks at the servers of all members. */
const CHECK_INTERVAL_MS = 4000;
/**
 * Time until the next look while the cluster has no version: clients are turned away without one.
 */
const RETRY_MS = 500;

/** Asks members for the versions of their servers; the answer has undefined for those that fail. */
export type AskVersions = (
  members: readonly ClusterMember[],
  done: (servers: readonly (string | undefined)[]) => void,
) => void;

/** For a member that cannot ask others: all versions are unknown. */
export const NO_VERSIONS: AskVersions = (members, done) => done(members.map(() => undefined));

/** Asks over the peer port: all members at once, each at its URLs one after the other. */
export function askVersionsOf(remote: RemoteCluster, timeoutMs: number): AskVersions {
  return (members, done) => {
    if (members.length === 0) {
      done([]);
      return;
    }
    const asked = members.map(async ({ peerURLs }) => {
      const versions = await firstAnswer(peerURLs, (url) => remote.versions(url, timeoutMs));
      return versions?.server;
    });
    // None of these promises rejects.
    void Promise.all(asked).then(done);
  };
}

export interface VersionMonitorPorts {
  readonly member: Pick<MemberView, 'cluster' | 'raft' | 'propose'>;
  readonly scheduler: Scheduler;
  readonly logger: Logger;
  readonly askVersions: AskVersions;
  /**
   * Called when a look has ended: the version of the cluster is up to date, as far as this member
   * can tell.
   */
  readonly onSettled: () => void;
}

export class VersionMonitor {
  readonly #ports: VersionMonitorPorts;
  #timer: Timer | undefined;
  #isLooking = false;
  #isStopped = false;

  constructor(ports: VersionMonitorPorts) {
    this.#ports = ports;
  }

  start(): void {
    this.#timer = this.#ports.scheduler.every(CHECK_INTERVAL_MS, () => this.run());
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  /** Looks at all servers now, if this member leads and is not looking already. */
  run(): void {
    const { member, askVersions, onSettled } = this.#ports;
    if (this.#isStopped || this.#isLooking) return;
    if (!member.raft.isLeader) {
      onSettled();
      return;
    }
    const { members, localId } = member.cluster;
    const others = members.filter(({ id }) => id !== localId);
    this.#isLooking = true;
    askVersions(others, (servers) => this.#decide([ETCD_VERSION, ...servers]));
  }

  #decide(servers: readonly (string | undefined)[]): void {
    const { member, logger } = this.#ports;
    const { cluster, raft } = member;
    const { version: current, downgradeTarget } = cluster;
    const ver = nextClusterVersion({ current, servers, downgradeTarget });
    if (this.#isStopped || ver === undefined || !raft.isLeader) {
      this.#settled();
      return;
    }
    const to = minorText(ver);
    if (current === undefined) {
      logger.info('setting up initial cluster version using v3 API', { 'cluster-version': to });
    } else logger.info('updating cluster version using v3 API', { from: minorText(current), to });
    member.propose('clusterVersionSet', { ver }, ({ error }) => {
      if (error === undefined) logger.info('cluster version is updated', { 'cluster-version': to });
      else logger.warn('failed to update cluster version', { error });
      this.#settled();
    });
  }

  #settled(): void {
    const { member, scheduler, onSettled } = this.#ports;
    this.#isLooking = false;
    if (member.cluster.version === undefined && member.raft.isLeader && !this.#isStopped) {
      scheduler.after(RETRY_MS, () => this.run());
    }
    onSettled();
  }
}
