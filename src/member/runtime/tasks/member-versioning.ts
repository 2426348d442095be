/**
 * Manages the cluster version. The leader decides it. Every member checks that it supports a new
 * version, and takes a log snapshot when the version changes.
 */
import type { Logger } from '../../../base/ports/logger.ts';
import type { Scheduler } from '../../../base/ports/scheduler.ts';
import { checkOwnVersion } from '../../cluster/check-version.ts';
import { hexId } from '../../cluster/member.ts';
import { CLUSTER_VERSION } from '../../cluster/release.ts';
import {
  isDecided,
  isLower,
  isSameMinor,
  minorText,
  rollbackAdvice,
} from '../../cluster/versions.ts';
import type { FetchPeerVersions } from '../member-options.ts';
import type { MemberView } from '../member-view.ts';
import type { PeriodicTasks } from '../periodic-tasks.ts';
import { DowngradeMonitor } from './downgrade-monitor.ts';
import { VersionMonitor } from './version-monitor.ts';

export interface MemberVersioningPorts {
  readonly scheduler: Scheduler;
  readonly periodic: PeriodicTasks;
  readonly logger: Logger;
  readonly fetchPeerVersions: FetchPeerVersions;
  /** Called when the version of the cluster is up to date; see {@link VersionMonitorPorts}. */
  readonly onSettled: () => void;
  /** Takes a log snapshot, so that no server is sent entries that its version cannot apply. */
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
    const { scheduler, periodic, logger, fetchPeerVersions, onSettled } = ports;
    this.#monitor = new VersionMonitor(
      { member: owner, scheduler, periodic, logger, fetchPeerVersions, onSettled },
      options.maxClusterVersion,
    );
    this.#maxClusterVersion = options.maxClusterVersion;
    this.#downgrades = new DowngradeMonitor(options.downgradeCheckTimeMs, {
      member: owner,
      periodic,
      logger,
      fetchPeerVersions,
    });
  }

  start(): void {
    this.#checkLimit();
    this.#warnOfRise();
    this.#monitor.start();
    this.#downgrades.start();
  }

  /** Checks the versions of all members now, if this member is the leader. */
  run(): void {
    this.#monitor.run();
  }

  /**
   * Must be called after the cluster version has changed from `previous`. Throws
   * SERVER_START_REFUSED if this server is too old for the new version; the member must then stop.
   */
  versionSet(previous: string | undefined): void {
    const { version } = this.#owner.cluster;
    this.#logVersion(previous);
    this.#checkLimit();
    checkOwnVersion(this.#owner.cluster);
    this.#ports.onSettled();
    // After a downgrade, the log may hold entries that only newer servers can apply. After an
    // upgrade, it may hold 3.5's v2 entries, which crash a joining 3.7 server.
    if (!isDecided(previous) || isSameMinor(version, previous)) return;
    const change = isLower(version, previous) ? 'downgrade' : 'upgrade';
    this.#ports.logger.info(`Cluster version ${change} detected, forcing snapshot`, {
      'prev-cluster-version': previous,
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

  /**
   * Warns that the cluster version is going to rise. Called only at startup, not at each version
   * change, because a new member replays all the past versions of its cluster.
   */
  #warnOfRise(): void {
    const { version = '', downgradeTarget } = this.#owner.cluster;
    const limit = this.#maxClusterVersion ?? CLUSTER_VERSION;
    if (!isDecided(version) || !isLower(version, limit) || downgradeTarget !== undefined) return;
    this.#ports.logger.warn(
      'the cluster version will rise once all members allow it, and the old etcd cannot start after that',
      { from: minorText(version), to: minorText(limit), advice: rollbackAdvice(version, limit) },
    );
  }

  #logVersion(previous: string | undefined): void {
    const { id, localId, version = '' } = this.#owner.cluster;
    const ids = { 'cluster-id': hexId(id), 'local-member-id': hexId(localId) };
    const to = minorText(version);
    if (previous === undefined) {
      this.#ports.logger.info('set initial cluster version', { ...ids, 'cluster-version': to });
    } else {
      const from = minorText(previous);
      this.#ports.logger.info('updated cluster version', { ...ids, from, to });
    }
  }
}
