import { setV2BackupGuard, V2_MARKER_KEY } from '../../member/data-dir/v2-backup-guard.ts';
import type { Member } from '../../member/runtime/member.ts';
import { NodeFileSystem } from '../../server/platform/files/node-file-system.ts';
import { hasSidecar } from './sidecar.ts';
import type { Stored } from './storage.ts';

/**
 * Makes `etcdctl backup` fail on a member that has v2 keys or can get them, whether it runs or not.
 * A member without `--enable-v2` replicates its peers' keys, and is checked again at its stop.
 */
export function guardV2Backups({ config, storage, attempt, logger }: Stored, member: Member): void {
  const ports = { files: new NodeFileSystem(config), logger: logger.named('storage') };
  // Gardener's sidecar reads the guard as `etcdctl backup` does, and would delete the data.
  const mayGuard = !hasSidecar(config);
  const update = (): void => {
    const hasV2 = config.enableV2 || member.store.has(V2_MARKER_KEY);
    setV2BackupGuard(storage.snapshotDirectory, hasV2 && mayGuard, ports);
  };
  update();
  attempt.stack.push(update);
}
