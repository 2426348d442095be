/** Recognizes Gardener's etcd-backup-restore beside a member. A start and the dry run share this. */
import { resolve } from 'node:path';
import { startRefused } from '../../member/cluster/server-error.ts';
import type { Config } from '../../member/config/config.ts';
import { sidecarMarker } from '../../member/data-dir/sidecar-stub.ts';
import { NodeFileSystem } from '../../server/platform/files/node-file-system.ts';

/** Whether Gardener's etcd-backup-restore validates the data directory before each start. */
export function hasSidecar({ dataDir }: Config): boolean {
  return new NodeFileSystem().stat(sidecarMarker(resolve(dataDir))) !== undefined;
}

/** Throws SERVER_START_REFUSED if an outdated export would take the place of the sidecar's stub. */
export function checkSidecar(config: Config): void {
  if (config.writeDbIntervalMs === 0 || !hasSidecar(config)) return;
  throw startRefused(
    `--write-db-interval cannot be used with Gardener's etcd-backup-restore, which wrote ${sidecarMarker(resolve(config.dataDir))}`,
    'After a crash, that sidecar can take an outdated member/snap/db for corruption, and delete the data. Remove the flag',
  );
}
