/**
 * The integrity check of a stopped member's data: the WAL, the .snap files, the backend, and their
 * consistency with each other. It finds everything that would make a start fail, and more, since a
 * start reads only what it needs.
 */

import { CodedError } from '../../../base/coded-error.ts';
import type { LogIndex } from '../../../base/ids.ts';
import type { Backend } from '../../../base/ports/backend.ts';
import type { Logger } from '../../../base/ports/logger.ts';
import { checkServerVersion, checkStorageVersion } from '../../../member/cluster/check-version.ts';
import { hexId } from '../../../member/cluster/member.ts';
import { chooseDatabase } from '../../../member/data-dir/database-choice.ts';
import { EtcdDbFiles } from '../../../member/data-dir/etcd-db-files.ts';
import { unfitDatabase } from '../../../member/data-dir/start-advice.ts';
import { checkWalCoversBackend } from '../../../member/data-dir/wal-checks.ts';
import { ReceivedSnapshots } from '../../../member/state-transfer/received-snapshots.ts';
import { loadMeta, revisionKey, revisionTooHigh } from '../../../mvcc/index.ts';
import { keptStates } from '../../../server/disk-backend/state-dir.ts';
import { ScratchError } from '../../../server/platform/files/scratch-directory.ts';
import { OfflineError } from '../errors.ts';
import { type DataDirPaths, openStoppedState, type StoppedState } from '../open-data-dir.ts';
import type { StoppedPorts } from '../ports.ts';
import { readOnlyPorts } from '../read-only.ts';
import { checkPages } from '../snapshot-status.ts';
import { checkStoppedWalOwner } from '../stopped-wal-owner.ts';
import { checkHistory, type HistoryFacts } from './check-history.ts';
import { checkLog, type LogFacts } from './check-log.ts';
import { checkSmallRows, type SmallFacts } from './check-small-rows.ts';
import { Findings } from './findings.ts';

export interface CheckPorts extends StoppedPorts {
  readonly logger: Logger;
  readonly yieldTurn: () => Promise<void>;
  /** Called periodically with the number of `key` bucket rows checked so far. */
  readonly onProgress: (rows: number) => void;
}

export interface CheckReport {
  readonly paths: DataDirPaths;
  readonly findings: Findings;
  /** Undefined if the backend could not be opened. */
  readonly state: StateFacts | undefined;
  /** Undefined if the WAL could not be read. */
  readonly log: LogFacts | undefined;
}

export interface StateFacts {
  readonly layout: StoppedState['layout'];
  readonly history: HistoryFacts | undefined;
  readonly rows: SmallFacts;
}

/**
 * Changes no file. Rejects with OFFLINE_REFUSED if the directory is in use or has no backend, or
 * with ScratchError. All other faults are in the report.
 */
export async function checkDataDir(paths: DataDirPaths, given: CheckPorts): Promise<CheckReport> {
  const ports = readOnlyPorts(given);
  const findings = new Findings();
  const opened = await tryOpenState(paths, ports, findings);
  try {
    const log = await checkLog(paths, ports.files, findings);
    const state = opened === undefined ? undefined : await checkState(opened, ports, findings);
    if (log !== undefined && state !== undefined) {
      await checkWalMatchesBackend(log, state, { paths, ports, findings });
    }
    if (log !== undefined && opened !== undefined && findings.count === 0)
      await findings.of(paths.wal, () => checkStoppedWalOwner(opened, log.contents, ports));
    if (log !== undefined && opened?.layout === 'etcd-ts' && findings.count === 0) {
      await findings.of(paths.database, () =>
        checkDatabaseMatchesWal(opened.backend, log, paths, ports),
      );
    }
    return { paths, findings, state, log };
  } finally {
    await opened?.close();
  }
}

/**
 * Records a backend that cannot be opened as a fault. Rejects with OFFLINE_REFUSED if the directory
 * is in use or has no backend.
 */
async function tryOpenState(
  paths: DataDirPaths,
  ports: CheckPorts,
  findings: Findings,
): Promise<StoppedState | undefined> {
  try {
    return await openStoppedState(paths, ports);
  } catch (error) {
    const isUnchecked = error instanceof OfflineError || error instanceof ScratchError;
    if (isUnchecked || !(error instanceof CodedError)) throw error;
    const hasOwn = ports.files.stat(paths.kv) !== undefined;
    findings.add(hasOwn ? paths.kv : paths.database, error.message);
    return undefined;
  }
}

async function checkState(
  opened: StoppedState,
  ports: CheckPorts,
  findings: Findings,
): Promise<StateFacts> {
  const { layout, paths } = opened;
  const { yieldTurn, onProgress } = ports;
  if (opened.layout === 'etcd')
    await findings.of(paths.database, () => checkPages(opened.file, yieldTurn));
  else await findings.of(paths.kv, () => loadMeta(opened.backend));
  const rows = await checkSmallRows(opened.source, findings, yieldTurn);
  const compactRevision = checkCompactRevision(rows, findings);
  const history = await findings.of('key', () =>
    checkHistory(opened.source, compactRevision, { findings, yieldTurn, onProgress }),
  );
  if (layout === 'etcd-ts') {
    const alone = rows.members.size === 1;
    const version = rows.clusterVersion;
    await findings.of('cluster/clusterVersion', () => checkServerVersion(version, alone));
    await findings.of('meta/storageVersion', () => checkStorageVersion(rows.storageVersion));
  } else {
    const tooHigh = revisionTooHigh(
      revisionKey(Math.max(history?.revision ?? 0, compactRevision ?? 0), 0),
    );
    if (tooHigh !== undefined) findings.add('key', tooHigh);
  }
  checkMembers(rows, findings);
  return { layout, history, rows };
}

function checkCompactRevision(
  { scheduledCompactRev: scheduled, finishedCompactRev: finished }: SmallFacts,
  findings: Findings,
): number | undefined {
  if (finished !== undefined && (scheduled === undefined || scheduled < finished)) {
    const text = `the finished compaction (revision ${finished}) is ahead of the scheduled one (${scheduled ?? 'none'})`;
    findings.add('meta/finishedCompactRev', text);
  }
  if (scheduled === undefined || finished === undefined) return scheduled ?? finished;
  return Math.max(scheduled, finished);
}

/** Notes differences between the voters in the raft configuration and in the member list. */
function checkMembers({ voters, members, consistentIndex }: SmallFacts, findings: Findings): void {
  if (voters === undefined || consistentIndex === 0) return;
  const full = [...members.values()].filter(({ isLearner }) => !isLearner).map(({ id }) => id);
  const missing = voters.filter((id) => !full.includes(id));
  const surplus = full.filter((id) => !voters.includes(id));
  for (const id of missing)
    findings.note(
      'members',
      `${hexId(id)} is a voter in the raft configuration, but not a voting member in the member list`,
    );
  for (const id of surplus)
    findings.note(
      'members',
      `${hexId(id)} is a voting member in the member list, but not a voter in the raft configuration`,
    );
}

/**
 * Checks that the WAL and the backend match, as at startup: the WAL must contain the entry at the
 * backend's consistent index, with the same term.
 */
async function checkWalMatchesBackend(
  log: LogFacts,
  { rows }: StateFacts,
  context: { paths: DataDirPaths; ports: CheckPorts; findings: Findings },
): Promise<void> {
  const { paths, ports, findings } = context;
  const { consistentIndex: index, term, members } = rows;
  const { snapshot, lastIndex: last } = log;
  const kept = keptStates(paths.kv, ports.files, ports.openBackend);
  const received = new ReceivedSnapshots(paths.snapshots, ports.files, kept);
  if (index < snapshot.index && (await received.isOnDisk(snapshot.index))) {
    await checkReceived(received, snapshot.index, context);
  } else {
    const text = 'meta/consistent_index';
    await findings.of(text, () => checkWalCoversBackend(index, { begins: snapshot.index, last }));
  }
  const logTerm = log.termAt(index);
  if (term !== 0 && logTerm !== undefined && logTerm !== term) {
    const text = `entry ${index} has term ${logTerm} in the WAL, but term ${term} in the backend`;
    findings.add('meta/term', text);
  }
  const isLeftOut = members.size > 0 && !members.has(log.member);
  if (isLeftOut)
    findings.note(
      'members',
      `${hexId(log.member)}, the member that this WAL belongs to, is not in the member list`,
    );
}

/**
 * Rejects, as at startup, if `member/snap/db` is unknown to the backend and does not match the WAL.
 */
async function checkDatabaseMatchesWal(
  backend: Backend,
  { snapshot, lastIndex }: LogFacts,
  paths: DataDirPaths,
  { files, logger }: CheckPorts,
): Promise<void> {
  const database = EtcdDbFiles.find(paths.snapshots, files, logger);
  if (database === undefined) return;
  const wal = { begins: snapshot.index, last: () => lastIndex };
  const choice = chooseDatabase({ backend, meta: await loadMeta(backend) }, database, wal);
  if (choice.kind === 'unfit') throw unfitDatabase(paths.database, choice);
}

/**
 * Checks a snapshot that was received from the leader but not installed before a crash. The next
 * start installs it.
 */
async function checkReceived(
  received: ReceivedSnapshots,
  index: LogIndex,
  { paths, ports, findings }: { paths: DataDirPaths; ports: CheckPorts; findings: Findings },
): Promise<void> {
  const where = `${paths.snapshots}, snapshot of entry ${index}`;
  await findings.of(where, async () => {
    if (await received.states.has(index)) {
      const { backend } = await received.states.open(index);
      try {
        await loadMeta(backend);
      } finally {
        await backend.close();
      }
      return;
    }
    const opened = await received.open(index);
    try {
      if (opened.facts.index !== index)
        findings.add(
          where,
          `its consistent index is ${opened.facts.index}, which does not match its name`,
        );
      while ((await opened.checkStep()) === undefined) await ports.yieldTurn();
    } finally {
      await opened.close();
    }
  });
  findings.note(where, 'received from the leader; the next start installs it');
}
