/** What a rebuild needs to know of the member's present data. */
import type { ClusterId, LogIndex, Revision } from '../../base/ids.ts';
import type { ClusterMember } from '../../member/cluster/member.ts';
import {
  type CheckPorts,
  type CheckReport,
  checkDataDir,
} from '../offline/check/check-data-dir.ts';
import { reportText } from '../offline/check/print-report.ts';
import { InUseError, OfflineError } from '../offline/errors.ts';
import { checkHasWal } from '../offline/export/check-migration.ts';
import type { DataDirPaths, Layout } from '../offline/open-data-dir.ts';

export interface OldData {
  readonly layout: Layout;
  readonly cluster: ClusterId;
  readonly own: ClusterMember | undefined;
  readonly others: readonly ClusterMember[];
  readonly voters: number;
  /** Of the backend, which may lag behind the WAL. */
  readonly revision: Revision;
  readonly appliedIndex: LogIndex;
  readonly commit: LogIndex;
  readonly lastIndex: LogIndex;
  /** False if a restore or a rebuild has written it, and no server has run on it since. */
  readonly hasRun: boolean;
}

/** Rejects with OFFLINE_REFUSED if the data is missing, in use or corrupt. */
export async function checkOldData(paths: DataDirPaths, ports: CheckPorts): Promise<OldData> {
  checkHasWal(paths, ports.files);
  const report = await checkDataDir(paths, ports);
  const old = factsOf(report);
  if (old !== undefined && report.findings.count === 0) return old;
  const text = `${paths.dataDir} failed the integrity check:\n${reportText(report).trimEnd()}`;
  const hint = 'rebuild another survivor, or restore this one with --snapshot or --from-backup';
  throw Object.assign(new OfflineError('OFFLINE_REFUSED', text), { hint });
}

/** For a restore, which also replaces data that is missing or corrupt. Rejects if it is in use. */
export async function readOldData(
  paths: DataDirPaths,
  ports: CheckPorts,
): Promise<OldData | undefined> {
  try {
    return factsOf(await checkDataDir(paths, ports));
  } catch (error) {
    if (error instanceof InUseError || !(error instanceof OfflineError)) throw error;
    return undefined;
  }
}

function factsOf({ state, log }: CheckReport): OldData | undefined {
  if (state === undefined || log === undefined) return undefined;
  const { layout, history, rows } = state;
  const members = [...rows.members.values()];
  return {
    layout,
    cluster: log.cluster,
    own: rows.members.get(log.member),
    others: members.filter(({ id }) => id !== log.member),
    voters: members.filter(({ isLearner }) => !isLearner).length,
    revision: Math.max(history?.revision ?? 0, rows.scheduledCompactRev ?? 0),
    appliedIndex: rows.consistentIndex,
    commit: log.hardState.commit,
    lastIndex: log.lastIndex,
    hasRun: layout === 'etcd-ts' || log.hardState.term > 1 || log.lastIndex > log.snapshot.index,
  };
}
