/** Stages the data of the new cluster, from the member's own data or from a snapshot file. */
import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import type { ClusterId, LogIndex, Revision } from '../../base/ids.ts';
import type { Logger } from '../../base/ports/logger.ts';
import { utf8Bytes } from '../../base/utf8.ts';
import type { BboltFile } from '../../bbolt/index.ts';
import type { InitialCluster } from '../../member/config/initial-cluster.ts';
import { walIdentity } from '../../member/data-dir/wal-checks.ts';
import { MetaKey, readRevisionKey } from '../../mvcc/index.ts';
import { OfflineError } from '../offline/errors.ts';
import { saveSnapshot } from '../offline/export/save-snapshot.ts';
import { type DataDirPaths, dataDirPaths, withDatabase } from '../offline/open-data-dir.ts';
import type { OfflinePorts } from '../offline/ports.ts';
import { type RestoreOptions, restoreSnapshot } from '../offline/restore-snapshot.ts';
import { DIGEST_BYTES } from '../offline/snapshot-digest.ts';
import { readStoppedLog } from '../offline/stopped-log.ts';
import { lineageFiles } from '../restore/restored-member.ts';
import { multipleAbove } from '../restore/revision-bump.ts';
import type { OldData } from './old-data.ts';
import type { Staging } from './replace-data.ts';

export interface NewDataRequest {
  readonly staging: Staging;
  readonly cluster: InitialCluster;
  readonly token: string;
  readonly bump: number;
  readonly old: OldData | undefined;
}

type Ports = OfflinePorts & { readonly logger: Logger };

export function stagingOptions({ staging, cluster, token, bump }: NewDataRequest): RestoreOptions {
  const { dataDir, wal } = staging.paths;
  return {
    path: join(staging.scratch, 'snapshot.db'),
    dataDir,
    walDir: wal === dataDirPaths(dataDir).wal ? undefined : wal,
    cluster,
    token,
    skipsDigest: false,
    bumpsRevision: bump,
    logFields: {},
  };
}

/** Resolves to the last entry that is kept, and to its revision. */
export async function stageOwnData(
  paths: DataDirPaths,
  request: NewDataRequest & { readonly old: OldData },
  ports: Ports,
): Promise<{ index: LogIndex; revision: Revision }> {
  const { old } = request;
  const fresh = { ...request, token: randomUUID() };
  if (old.layout === 'etcd-ts') {
    const { path } = stagingOptions(request);
    const { index } = await saveSnapshot({ paths, file: path }, ports);
    return { index, revision: await stageSnapshot({ path, skipsDigest: false }, fresh, ports) };
  }
  const isSoleVoter = old.voters === 1 && old.own?.isLearner === false;
  if (old.appliedIndex < (isSoleVoter ? old.lastIndex : old.commit)) {
    const text = `${paths.database} is etcd's, and lacks committed entries of the WAL; start etcd-ts once with these settings, stop it, and run this again`;
    throw new OfflineError('OFFLINE_REFUSED', text);
  }
  const file = { path: paths.database, skipsDigest: true };
  return { index: old.appliedIndex, revision: await stageSnapshot(file, fresh, ports) };
}

/**
 * Resolves to the revision of the file. The IDs depend on the file and on the bump, so members form
 * a cluster only if they were given the same (REBUILD-I4).
 */
export async function stageSnapshot(
  file: Pick<RestoreOptions, 'path' | 'skipsDigest'>,
  request: NewDataRequest,
  ports: Ports,
): Promise<Revision> {
  const { old, cluster, bump } = request;
  const { lastRow, revision } = await withDatabase(file.path, ports, revisionsOf);
  // One member of several cannot raise the bump, since the others may know other revisions.
  const raised =
    cluster.members.length > 1 ? bump : multipleAbove((old?.revision ?? 0) - revision, bump);
  const stateId = [endOfFile(file.path, ports), revision, raised].join();
  await restoreSnapshot(
    {
      ...stagingOptions(request),
      ...file,
      token: `${request.token},${stateId}`,
      stateId,
      bumpsRevision: revision - lastRow + raised,
      memberFiles: old && lineageFiles(old.cluster, revision),
    },
    ports,
  );
  return revision;
}

export async function readStaged(
  { paths }: Staging,
  ports: Ports,
): Promise<{ cluster: ClusterId; revision: Revision }> {
  const { revision } = await withDatabase(paths.database, ports, revisionsOf);
  return { cluster: walIdentity(readStoppedLog(paths, ports.files).metadata).clusterID, revision };
}

/** A compaction can have removed the row of the last revision. */
async function revisionsOf(file: BboltFile): Promise<{ lastRow: Revision; revision: Revision }> {
  const [lastRow = 0, compacted = 0] = [
    file.bucket(utf8Bytes('key'))?.last()?.key,
    file.bucket(utf8Bytes('meta'))?.get(MetaKey.scheduledCompactRev),
  ].map((key) => key && readRevisionKey(key).main);
  return { lastRow, revision: Math.max(1, lastRow, compacted) };
}

/** The size and the checksum of a snapshot file. */
function endOfFile(path: string, { files }: Ports): string {
  const file = files.open(path, 'read');
  try {
    const digest = new Uint8Array(DIGEST_BYTES);
    file.read(digest, file.sizeBytes() - DIGEST_BYTES);
    return `${file.sizeBytes()},${digest.toHex()}`;
  } finally {
    file.close();
  }
}
