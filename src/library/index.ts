/** The package's entry point: members that run in the caller's process (docs/library.md). */
import type { ClusterOptions, Etcd, EtcdCluster, EtcdOptions } from './api.ts';
import { launchCluster, launchSingle } from './launch.ts';

export type { ClusterOptions, Etcd, EtcdCluster, EtcdMember, EtcdOptions } from './api.ts';

/**
 * Starts one member, by default on free loopback ports and in a temporary directory. Resolves when
 * it serves clients. If it rejects, nothing is left open.
 */
export function startEtcd(options: EtcdOptions = {}): Promise<Etcd> {
  return launchSingle(options);
}

/** Starts `size` members, each as {@link startEtcd} would. Resolves when all serve clients. */
export function startCluster(size: number, options: ClusterOptions = {}): Promise<EtcdCluster> {
  return launchCluster(size, options);
}
