/**
 * Writes the data directory of one member of a restored cluster, by exporting the restored state as
 * a snapshot file and passing that to the code of `snapshot restore`.
 */

import type { MemberState } from '../../member/state/member-state.ts';
import { writeSnapshotFile } from '../../offline/export/save-snapshot.ts';
import { type RestoreOptions, restoreSnapshot } from '../../offline/restore-snapshot.ts';
import type { DataDirPorts } from '../../offline/write-data-dir.ts';
import { endOf, type RestorePoint } from '../archive/catalog.ts';
import { descendantOf } from '../archive/choose-series.ts';
import { encodeManifest, RESTORED_FROM } from '../archive/manifest.ts';
import type { RestorePlan } from './restore-plan.ts';

/**
 * The suggested `--bump-revision` is a multiple of this, the value advised for Kubernetes. It
 * exceeds the revisions of a week at 1,500 writes per second.
 */
const BUMP_STEP = 1_000_000_000;

export interface RestoredState {
  readonly state: MemberState;
  readonly plan: RestorePlan;
  readonly point: RestorePoint;
}

/**
 * Also leaves `restored-from.json`, from which the new cluster's series learns its ancestor. The
 * source series, the restored index and the revision bump go into the cluster ID, so members that
 * were restored to different states reject each other's messages (BACKUP-I10).
 *
 * `options.path` is used as a scratch file. Rejects as {@link restoreSnapshot} does.
 */
export async function writeRestoredMember(
  restored: RestoredState,
  options: RestoreOptions,
  ports: DataDirPorts,
): Promise<void> {
  const { state, plan, point } = restored;
  const { chain, tip } = plan.history;
  const manifest = descendantOf(tip, 'restore', point.revision);
  const memberFiles = new Map([[RESTORED_FROM, encodeManifest(manifest)]]);
  // Use the first series that reaches the index, not the tip. If the old cluster restarts between
  // the restores of two members, the tip changes, and their cluster IDs would differ.
  const source = chain.find((series) => (endOf(series)?.index ?? 0) >= point.index) ?? tip;
  const stateId = [source.name, point.index, options.bumpsRevision].join();
  await writeSnapshotFile(state.backend, options.path, ports.files);
  await restoreSnapshot({ ...options, stateId, memberFiles }, ports);
  warnOfConsequences(restored, options, ports);
}

function warnOfConsequences(
  { plan: { target, history }, point: { revision } }: RestoredState,
  { bumpsRevision, cluster }: RestoreOptions,
  { logger }: DataDirPorts,
): void {
  const newest = endOf(history)?.revision ?? revision;
  // `<=`, because clients may have seen revisions that never reached the backup. Even a restore of
  // the newest state can therefore move the revision back.
  if (revision + bumpsRevision <= newest) {
    const safe = BUMP_STEP * (1 + Math.round((newest - revision) / BUMP_STEP));
    logger.warn(
      'the revision may go back, and watchers and caches that are still running would miss writes; ' +
        `restart all clients, or restore every member with --bump-revision ${safe} --mark-compacted`,
      { revision, 'newest-revision-in-backup': newest },
    );
  }
  if (cluster.members.length > 1 && target.revision === Infinity) {
    logger.warn(
      'members form a cluster only if they are restored to the same revision; ' +
        `stop the old cluster, and give --to-revision ${revision} or one absolute --to-time for all`,
    );
  }
}
