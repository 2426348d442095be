/**
 * Keeps a member and the version of its cluster together. As leader the member decides on the
 * version; every member checks a new one against its own, and makes a snapshot when the version
 * changes.
 */
import type { Logger } from '../../../base/ports/logger.ts';
import type { Scheduler } from '../../../base/ports/scheduler.ts';
import { checkServerVersion } from '../../cluster/check-version.ts';
import { hexId } from '../../cluster/member.ts';
import {
  CLUSTER_VERSION_UNSURE,
  isLower,
  isSameMinor,
  minorText,
  versionText,
} from '../../cluster/versions.ts';
import type { MemberView } from '../member-view.ts';
import { DowngradeMonitor } from './downgrade-monitor.ts';
import type { PeriodicTasks } from './periodic-tasks.ts';
import { type AskVersions, VersionMonitor } from './version-monitor.ts';

export interface MemberVersioningPorts {
  readonly scheduler: Scheduler;
  readonly periodic: PeriodicTasks;
  readonly logger: Logger;
  readonly askVersions: AskVersions;
  /** Called when the version of the cluster is up to date; see {@link VersionMonitorPorts}. */
  readonly onSettled: () => void;
  /** Makes a log snapshot, so that no server is sent entries that it does not know. */
  readonly forceSnapshot: () => void;
}

export class MemberVersioning {
  readonly #owner: Pick<MemberView, 'cluster' | 'raft' | 'propose'>;
  readonly #ports: MemberVersioningPorts;
  readonly #maxClusterVersion: string | undefined;
  readonly #monitor: VersionMonitor;
  readonly #downgrades: DowngradeMonitor;

  constructor(
    options: {
      readonly downgradeCheckTimeMs: number;
      readonly maxClusterVersion: string | undefined;
    },
    owner: Pick<MemberView, 'cluster' | 'raft' | 'propose'>,
    ports: MemberVersioningPorts,
  ) {
    this.#owner = owner;
    this.#ports = ports;
    const monitored = { ...ports, member: owner };
    this.#monitor = new VersionMonitor(monitored, options.maxClusterVersion);
    this.#maxClusterVersion = options.maxClusterVersion;
    this.#downgrades = new DowngradeMonitor(options.downgradeCheckTimeMs, monitored);
  }

  start(): void {
    this.#checkLimit();
    this.#monitor.start();
    this.#downgrades.start();
  }

  /** Checks the versions of all members now, if this member is the leader. */
  run(): void {
    this.#monitor.run();
  }

  /**
   * To be called when the version of the cluster was set; it was `former` before. Throws
   * SERVER_START_REFUSED when this server is too old for the new one: the member must stop.
   */
  versionSet(former: string | undefined): void {
    const { version, isAlone } = this.#owner.cluster;
    this.#logVersion(former);
    this.#checkLimit();
    checkServerVersion(version, isAlone);
    this.#ports.onSettled();
    // Below a version there may be entries of newer servers. Above it there may be those of 3.5 that
    // are made as in API v2, on which a server of 3.7 ends when it joins.
    const isDecided = isLower(versionText(CLUSTER_VERSION_UNSURE), former);
    if (!isDecided || isSameMinor(version, former)) return;
    const change = isLower(version, former) ? 'downgrade' : 'upgrade';
    this.#ports.logger.info(`Cluster version ${change} detected, forcing snapshot`, {
      'prev-cluster-version': former,
      'new-cluster-version': version,
    });
    this.#ports.forceSnapshot();
  }

  #checkLimit(): void {
    const { version } = this.#owner.cluster;
    if (!isLower(this.#maxClusterVersion, version)) return;
    this.#ports.logger.warn(
      'the cluster version is above --max-cluster-version; lower it with etcdctl downgrade',
      { 'cluster-version': version, 'max-cluster-version': this.#maxClusterVersion },
    );
  }

  #logVersion(former: string | undefined): void {
    const { id, localId, version = '' } = this.#owner.cluster;
    const ids = { 'cluster-id': hexId(id), 'local-member-id': hexId(localId) };
    const to = minorText(version);
    if (former === undefined) {
      this.#ports.logger.info('set initial cluster version', { ...ids, 'cluster-version': to });
    } else {
      const from = minorText(former);
      this.#ports.logger.info('updated cluster version', { ...ids, from, to });
    }
  }
}
