/**
 * Finishes a downgrade once all members run its target version. Acts on the leader, like etcd's
 * `CancelDowngradeIfNeeded` (`server/etcdserver/version/monitor.go`).
 */
import type { Logger } from '../../../base/ports/logger.ts';
import { DowngradeInfoSetRequest } from '../../../pb/index.ts';
import { ETCD_VERSION } from '../../cluster/release.ts';
import { isSameMinor } from '../../cluster/versions.ts';
import type { FetchPeerVersions } from '../member-options.ts';
import type { MemberView } from '../member-view.ts';
import type { PeriodicTasks } from '../periodic-tasks.ts';

export interface DowngradeMonitorPorts {
  readonly member: Pick<MemberView, 'cluster' | 'raft' | 'propose'>;
  readonly periodic: PeriodicTasks;
  readonly logger: Logger;
  readonly fetchPeerVersions: FetchPeerVersions;
}

export class DowngradeMonitor {
  readonly #downgradeCheckTimeMs: number;
  readonly #ports: DowngradeMonitorPorts;
  #isChecking = false;

  /** Nothing is checked unless `downgradeCheckTimeMs` is positive. */
  constructor(downgradeCheckTimeMs: number, ports: DowngradeMonitorPorts) {
    this.#downgradeCheckTimeMs = downgradeCheckTimeMs;
    this.#ports = ports;
  }

  start(): void {
    if (this.#downgradeCheckTimeMs <= 0) return;
    this.#ports.periodic.atFixedRate({
      purpose: 'check the downgrade',
      intervalMs: this.#downgradeCheckTimeMs,
      run: () => this.#run(),
    });
  }

  #run(): void {
    const { member, fetchPeerVersions } = this.#ports;
    const { members, localId, downgradeTarget } = member.cluster;
    if (this.#isChecking || !member.raft.isLeader) return;
    // The downgrade cannot be finished unless this server itself runs the target version.
    if (!isSameMinor(downgradeTarget, ETCD_VERSION)) return;
    this.#isChecking = true;
    const others = members.filter(({ id }) => id !== localId);
    fetchPeerVersions(others, (servers) => this.#decide(servers));
  }

  #decide(servers: readonly (string | undefined)[]): void {
    const { member, logger } = this.#ports;
    const { cluster, raft } = member;
    const { downgradeTarget: target } = cluster;
    const isOver = target !== undefined && servers.every((server) => isSameMinor(server, target));
    if (this.#ports.periodic.isStopped || !isOver || !raft.isLeader) {
      this.#isChecking = false;
      return;
    }
    logger.info('the cluster has been downgraded', { 'cluster-version': target });
    member.propose('downgradeInfoSet', DowngradeInfoSetRequest.create({}), ({ error }) => {
      if (error !== undefined) logger.warn('failed to cancel downgrade', { error });
      this.#isChecking = false;
    });
  }
}
