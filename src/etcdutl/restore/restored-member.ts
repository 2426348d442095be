/**
 * Writes the data directory of one member of a restored cluster, by exporting the restored state as
 * a snapshot file and passing that to the code of `snapshot restore`.
 */

import type { ClusterId, Revision } from '../../base/ids.ts';
import { endOf, type RestorePoint } from '../../features/backup/catalog.ts';
import { descendantOf } from '../../features/backup/choose-series.ts';
import { encodeManifest, RESTORED_FROM } from '../../features/backup/manifest.ts';
import { clusterId } from '../../member/cluster/ids.ts';
import { hexId } from '../../member/cluster/member.ts';
import type { StateData } from '../../member/runtime/state/state-data.ts';
import { writeSnapshotFile } from '../offline/export/save-snapshot.ts';
import {
  initialMembersOf,
  type RestoreOptions,
  restoreSnapshot,
} from '../offline/restore-snapshot.ts';
import type { DataDirPorts } from '../offline/write-data-dir.ts';
import type { BackupSource } from './archived-log.ts';
import { mayHaveEntry, startedMember } from './log-search.ts';
import type { RestorePlan } from './restore-plan.ts';
import { chooseBump } from './revision-bump.ts';

export interface RestoredState {
  readonly state: StateData;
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
  { state, plan, point }: RestoredState,
  options: RestoreOptions,
  ports: DataDirPorts & BackupSource,
): Promise<void> {
  const { chain, tip } = plan.history;
  const manifest = descendantOf(tip, 'restore', point.revision);
  const memberFiles = new Map([[RESTORED_FROM, encodeManifest(manifest)]]);
  // Use the first series that reaches the index, not the tip. If the old cluster restarts between
  // the restores of two members, the tip changes, and their cluster IDs would differ.
  const source = chain.find((series) => (endOf(series)?.index ?? 0) >= point.index) ?? tip;
  const { revision } = point;
  const hasPeers = options.cluster.members.length > 1;
  const stateIdWith = (bump: number): string => [source.name, point.index, bump].join();
  const members = initialMembersOf(options);
  const ids = members.map(({ id }) => id);
  const own = members.find(({ name }) => name === options.cluster.own.name)?.id;
  const clusterWith = (bump: number): string => hexId(clusterId(ids, stateIdWith(bump)));
  const mayHaveRunIn = (id: string): Promise<boolean> => {
    const segments = plan.all.flatMap((series) => (series.cluster === id ? series.segments : []));
    return mayHaveEntry({ segments }, (entry) => startedMember(entry) === own, ports);
  };
  const peers = { clusterWith, mayHaveRunIn };
  const request = { revision, given: options.bumpsRevision, ...(hasPeers && { peers }) };
  const bumpsRevision = await chooseBump(request, plan.all, ports.logger);
  const stateId = stateIdWith(bumpsRevision);
  await writeSnapshotFile(state.backend, options.path, ports.files);
  await restoreSnapshot({ ...options, bumpsRevision, stateId, memberFiles }, ports);
  if (hasPeers && plan.target.revision === Infinity) {
    ports.logger.warn(
      'members form a cluster only if they are restored to the same revision; ' +
        `stop the old cluster, and give --to-revision ${revision} or one absolute --to-time for all`,
    );
  }
}

/** Names the old cluster in place of a series, so that a rebuild needs no access to the backup. */
export function lineageFiles(cluster: ClusterId, revision: Revision): Map<string, Uint8Array> {
  const origin = hexId(cluster);
  const end = { endIndex: 0, endUptimeMs: 0 };
  const ancestor = { series: origin, relation: 'restore', revision, ...end } as const;
  return new Map([[RESTORED_FROM, encodeManifest({ origin, ancestor })]]);
}
