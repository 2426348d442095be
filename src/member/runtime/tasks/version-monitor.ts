/**
 * Decides the cluster version, which is that of the oldest server: 3.5, for example, while one of
 * three members is not upgraded to 3.6. As in etcd, the leader checks the versions of all servers
 * when its term begins, and every 4 s.
 */
import type { MemberId } from '../../../base/ids.ts';
import type { Logger } from '../../../base/ports/logger.ts';
import type { Scheduler } from '../../../base/ports/scheduler.ts';
import { minorText, nextClusterVersion, peerServerVersion } from '../../cluster/versions.ts';
import { firstResponse, type RemoteCluster } from '../../data-dir/remote-cluster.ts';
import type { FetchPeerVersions } from '../member-options.ts';
import type { MemberView } from '../member-view.ts';
import type { PeriodicTasks } from '../periodic-tasks.ts';

const CHECK_INTERVAL_MS = 4000;
/** The shorter interval while the cluster has no version, and clients are rejected. */
const RETRY_MS = 500;

/**
 * Queries all members concurrently over the peer port, and the URLs of each in order. `ask` lets
 * the caller use a cheaper channel, such as an open raft stream, with `byHttp` as the fallback.
 */
export function peerVersionFetcher(
  remote: RemoteCluster,
  timeoutMs: number,
  ask = (_id: MemberId, byHttp: () => Promise<string>) => byHttp(),
): FetchPeerVersions {
  return (members, done) => {
    if (members.length === 0) {
      done([]);
      return;
    }
    const requests = members.map(async ({ id, peerURLs }) => {
      const byHttp = async (): Promise<string> =>
        (await firstResponse(peerURLs, (url) => remote.versions(url, timeoutMs)))?.server ?? '';
      return (await ask(id, byHttp).catch(() => '')) || undefined;
    });
    // None of these promises rejects.
    void Promise.all(requests).then(done);
  };
}

export interface VersionMonitorPorts {
  readonly member: Pick<MemberView, 'cluster' | 'raft' | 'propose'>;
  readonly scheduler: Scheduler;
  readonly periodic: PeriodicTasks;
  readonly logger: Logger;
  readonly fetchPeerVersions: FetchPeerVersions;
  /** Called after each check: the cluster version is up to date, as far as this member knows. */
  readonly onSettled: () => void;
}

export class VersionMonitor {
  readonly #ports: VersionMonitorPorts;
  readonly #maxClusterVersion: string | undefined;
  #isChecking = false;

  constructor(ports: VersionMonitorPorts, maxClusterVersion?: string) {
    this.#maxClusterVersion = maxClusterVersion;
    this.#ports = ports;
  }

  start(): void {
    this.#ports.periodic.atFixedRate({
      purpose: 'check the cluster version',
      intervalMs: CHECK_INTERVAL_MS,
      run: () => this.run(),
    });
  }

  /** Checks all servers now, if this member is the leader and no check is in progress. */
  run(): void {
    const { member, fetchPeerVersions, onSettled } = this.#ports;
    if (this.#ports.periodic.isStopped || this.#isChecking) return;
    if (!member.raft.isLeader) {
      onSettled();
      return;
    }
    const { members, localId } = member.cluster;
    const others = members.filter(({ id }) => id !== localId);
    this.#isChecking = true;
    const own = peerServerVersion(this.#maxClusterVersion, member.cluster.version);
    fetchPeerVersions(others, (servers) => this.#decide([own, ...servers]));
  }

  #decide(servers: readonly (string | undefined)[]): void {
    const { member, logger } = this.#ports;
    const { cluster, raft } = member;
    const { version: current, downgradeTarget } = cluster;
    const ver = nextClusterVersion({ current, servers, downgradeTarget });
    if (this.#ports.periodic.isStopped || ver === undefined || !raft.isLeader) {
      this.#finishCheck();
      return;
    }
    const to = minorText(ver);
    if (current === undefined) {
      logger.info('setting up initial cluster version using v3 API', { 'cluster-version': to });
    } else logger.info('updating cluster version using v3 API', { from: minorText(current), to });
    member.propose('clusterVersionSet', { ver }, ({ error }) => {
      if (error === undefined) logger.info('cluster version is updated', { 'cluster-version': to });
      else logger.warn('failed to update cluster version', { error });
      this.#finishCheck();
    });
  }

  #finishCheck(): void {
    const { member, scheduler, onSettled } = this.#ports;
    this.#isChecking = false;
    if (
      member.cluster.version === undefined &&
      member.raft.isLeader &&
      !this.#ports.periodic.isStopped
    ) {
      scheduler.after(RETRY_MS, () => this.run());
    }
    onSettled();
  }
}
