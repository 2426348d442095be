/** Checks, as a start does, that a stopped member's WAL belongs to its database (STORAGE-I20). */

import type { FileSystem } from '../../base/ports/file-system.ts';
import type { Logger } from '../../base/ports/logger.ts';
import { storedMembership } from '../../member/cluster/stored-membership.ts';
import { EtcdDbFiles } from '../../member/data-dir/etcd-db-files.ts';
import { advise } from '../../member/data-dir/start-advice.ts';
import { checkWalOwner } from '../../member/data-dir/wal-owner.ts';
import { membershipIn } from '../../member/state-transfer/snapshot-membership.ts';
import { appliedIndexOf, type StoppedState } from './open-data-dir.ts';
import type { StoppedLog } from './stopped-log.ts';

/** Rejects with WalMismatchError. A WAL without the database's last entry is not judged here. */
export async function checkStoppedWalOwner(
  state: StoppedState,
  log: StoppedLog,
  { files, logger }: { readonly files: FileSystem; readonly logger: Logger },
): Promise<void> {
  const { dataDir, member: memberDirectory, snapshots, wal } = state.paths;
  const index = await appliedIndexOf(state);
  const begins = log.snapshot?.metadata.index ?? 0;
  if (index < begins || index > begins + log.entries.length) return;
  const isEtcd = state.layout === 'etcd';
  const membership = isEtcd ? membershipIn(state.file) : await storedMembership(state.backend);
  const isUntouched =
    isEtcd && EtcdDbFiles.find(snapshots, files, logger)?.isUntouchedCopy === true;
  try {
    const database = { memberDirectory, index, membership, isUntouched };
    checkWalOwner({ ...log, directory: wal }, database, files);
  } catch (error) {
    advise(error, { dataDir, walDir: wal }, files);
    throw error;
  }
}
