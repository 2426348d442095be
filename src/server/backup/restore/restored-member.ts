/** Writes the data directory of one member of a restored cluster. */

import type { MemberState } from '../../member/state/member-state.ts';
import { writeSnapshotFile } from '../../offline/export/save-snapshot.ts';
import { type RestoreOptions, restoreSnapshot } from '../../offline/restore-snapshot.ts';
import type { DataDirPorts } from '../../offline/write-data-dir.ts';
import { endOf, type RestorePoint } from '../archive/catalog.ts';
import { descendantOf } from '../archive/choose-series.ts';
import { encodeManifest, RESTORED_FROM } from '../archive/manifest.ts';
import type { RestorePlan } from './restore-plan.ts';

/** Kubernetes' advice for a restore: more revisions than a week of 1,500 writes per second makes. */
const BUMP_STEP = 1_000_000_000;

export interface RestoredState {
  readonly state: MemberState;
  readonly plan: RestorePlan;
  readonly point: RestorePoint;
}

/** `options.path` is used as a scratch file. Rejects as {@link restoreSnapshot} does. */
export async function writeRestoredMember(
  restored: RestoredState,
  options: RestoreOptions,
  ports: DataDirPorts,
): Promise<void> {
  const { state, plan, point } = restored;
  const { chain, tip } = plan.history;
  const manifest = descendantOf(tip, 'restore', point.revision);
  const memberFiles = new Map([[RESTORED_FROM, encodeManifest(manifest)]]);
  // Not the tip: the source may restart between the restores of two members.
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
  // Clients may have seen revisions that never reached the backup, so even the newest moment goes back.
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
      'members form a cluster only if they are restored to the same moment; ' +
        `stop the old cluster, and give --to-revision ${revision} or one absolute --to-time for all`,
    );
  }
}
