/**
 * Ends a downgrade when the servers of all members are of its target version. The leader does so,
 * as in etcd (`CancelDowngradeIfNeeded` in `server/etcdserver/version/monitor.go`).
 */
import type { Logger } from '../../../base/ports/logger.ts';
import type { Scheduler, Timer } from '../../../base/ports/scheduler.ts';
import { DowngradeInfoSetRequest } from '../../../pb/index.ts';
import { ETCD_VERSION } from '../../cluster/release.ts';
import { isSameMinor } from '../../cluster/versions.ts';
import type { MemberView } from '../member-view.ts';
import type { AskVersions } from './version-monitor.ts';

export interface DowngradeMonitorPorts {
  readonly member: Pick<MemberView, 'cluster' | 'raft' | 'propose'>;
  readonly scheduler: Scheduler;
  readonly logger: Logger;
  readonly askVersions: AskVersions;
}

export class DowngradeMonitor {
  readonly #intervalMs: number;
  readonly #ports: DowngradeMonitorPorts;
  #timer: Timer | undefined;
  #isLooking = false;
  #isStopped = false;

  /** `intervalMs`: time between two looks at all members; unless it is positive there are none. */
  constructor(intervalMs: number, ports: DowngradeMonitorPorts) {
    this.#intervalMs = intervalMs;
    this.#ports = ports;
  }

  start(): void {
    if (this.#intervalMs <= 0) return;
    this.#timer = this.#ports.scheduler.every(this.#intervalMs, () => this.#run());
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  #run(): void {
    const { member, askVersions } = this.#ports;
    const { members, localId, downgradeTarget } = member.cluster;
    if (this.#isLooking || !member.raft.isLeader) return;
    // This server itself is newer than the target, so the downgrade goes on: nobody has to be
    // asked.
    if (!isSameMinor(downgradeTarget, ETCD_VERSION)) return;
    this.#isLooking = true;
    const others = members.filter(({ id }) => id !== localId);
    askVersions(others, (servers) => this.#decide(servers));
  }

  #decide(servers: readonly (string | undefined)[]): void {
    const { member, logger } = this.#ports;
    const { cluster, raft } = member;
    const { downgradeTarget: target } = cluster;
    const isOver = target !== undefined && servers.every((server) => isSameMinor(server, target));
    if (this.#isStopped || !isOver || !raft.isLeader) {
      this.#isLooking = false;
      return;
    }
    logger.info('the cluster has been downgraded', { 'cluster-version': target });
    member.propose('downgradeInfoSet', DowngradeInfoSetRequest.create({}), ({ error }) => {
      if (error !== undefined) logger.warn('failed to cancel downgrade', { error });
      this.#isLooking = false;
    });
  }
}
