/**
 * Checks whether all data of a stopped member is sound: the log, the .snap files, the state, and
 * whether they belong together. Whatever makes a start refuse the directory is a fault here, too;
 * more faults are found than by a start, which reads only what it needs.
 */

import { CodedError } from '../../../base/coded-error.ts';
import type { LogIndex } from '../../../base/ids.ts';
import type { Backend } from '../../../base/ports/backend.ts';
import type { Logger } from '../../../base/ports/logger.ts';
import { loadMeta } from '../../../mvcc/index.ts';
import { keptStates } from '../../backend/state-dir.ts';
import { checkServerVersion, checkStorageVersion } from '../../cluster/check-version.ts';
import { hexId } from '../../cluster/member.ts';
import { ReceivedSnapshots } from '../../snapshot/received-snapshots.ts';
import { chooseDatabase } from '../../storage/database-choice.ts';
import { EtcdDbFiles } from '../../storage/etcd-db-files.ts';
import { unfitDatabase } from '../../storage/start-advice.ts';
import { checkWalCoversBackend } from '../../storage/wal-checks.ts';
import { OfflineError } from '../errors.ts';
import { type DataDirPaths, openStoppedState, type StoppedState } from '../open-data-dir.ts';
import type { StoppedPorts } from '../ports.ts';
import { checkPages } from '../snapshot-status.ts';
import { checkHistory, type HistoryFacts } from './check-history.ts';
import { checkLog, type LogFacts } from './check-log.ts';
import { checkSmallRows, type SmallFacts } from './check-small-rows.ts';
import { Findings } from './findings.ts';

export interface CheckPorts extends StoppedPorts {
  readonly logger: Logger;
  readonly yieldTurn: () => Promise<void>;
  /** Called from time to time with the number of rows of the history that have been checked. */
  readonly onProgress: (rows: number) => void;
}

export interface CheckReport {
  readonly paths: DataDirPaths;
  readonly findings: Findings;
  /** Undefined when the state could not be opened. */
  readonly state: StateFacts | undefined;
  /** Undefined when the log could not be read. */
  readonly log: LogFacts | undefined;
}

export interface StateFacts {
  readonly layout: StoppedState['layout'];
  readonly history: HistoryFacts | undefined;
  readonly rows: SmallFacts;
}

/**
 * Checks the directory and changes nothing, but that opening LevelDB begins a new log and manifest.
 * Rejects with OFFLINE_REFUSED when a process works on the directory or it holds no member's state;
 * everything else that is wrong is in the report.
 */
export async function checkDataDir(paths: DataDirPaths, ports: CheckPorts): Promise<CheckReport> {
  const findings = new Findings();
  const opened = await openedState(paths, ports, findings);
  try {
    const log = await checkLog(paths, ports.files, findings);
    const state = opened === undefined ? undefined : await checkState(opened, ports, findings);
    if (log !== undefined && state !== undefined) {
      await checkFit(log, state, { paths, ports, findings });
    }
    if (log !== undefined && opened?.layout === 'etcd-ts' && findings.count === 0) {
      await findings.of(paths.database, () => checkDatabaseFit(opened.backend, log, paths, ports));
    }
    return { paths, findings, state, log };
  } finally {
    await opened?.close();
  }
}

/**
 * Opens the state. One that cannot be opened is a fault; a directory that is in use or has no state
 * makes this reject with OFFLINE_REFUSED.
 */
async function openedState(
  paths: DataDirPaths,
  ports: CheckPorts,
  findings: Findings,
): Promise<StoppedState | undefined> {
  try {
    return await openStoppedState(paths, ports);
  } catch (error) {
    if (error instanceof OfflineError || !(error instanceof CodedError)) throw error;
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
  const { yieldTurn } = ports;
  if (opened.layout === 'etcd')
    await findings.of(paths.database, () => checkPages(opened.file, yieldTurn));
  else await findings.of(paths.kv, () => loadMeta(opened.backend));
  const rows = await checkSmallRows(opened.source, findings, yieldTurn);
  const floor = floorOf(rows, findings);
  const history = await findings.of('key', () =>
    checkHistory(opened.source, floor, { ...ports, findings }),
  );
  if (layout === 'etcd-ts') {
    const alone = rows.members.size === 1;
    const version = rows.clusterVersion;
    await findings.of('cluster/clusterVersion', () => checkServerVersion(version, alone));
    await findings.of('meta/storageVersion', () => checkStorageVersion(rows.storageVersion));
  }
  checkMembers(rows, findings);
  return { layout, history, rows };
}

function floorOf(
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

/** Notes members that vote but are not listed, and listed ones that should vote but do not. */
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
 * Checks that log and state belong together, as a start does: the entry that the state ends with
 * must be in the log, with the same term.
 */
async function checkFit(
  log: LogFacts,
  { rows }: StateFacts,
  context: { paths: DataDirPaths; ports: CheckPorts; findings: Findings },
): Promise<void> {
  const { paths, ports, findings } = context;
  const { consistentIndex: index, term, members } = rows;
  const { snapshot, lastIndex: last } = log;
  const kept = keptStates(paths.kv, ports.files, ports.openBackend);
  const received = new ReceivedSnapshots(paths.snapshots, ports.files, kept);
  if (index < snapshot.index && received.has(snapshot.index)) {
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

/** Rejects as a start does if `member/snap/db` is neither known to the backend nor fits the WAL. */
async function checkDatabaseFit(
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
 * Checks a snapshot that came from the leader and that a crash kept from becoming the state. The
 * next start installs it.
 */
async function checkReceived(
  received: ReceivedSnapshots,
  index: LogIndex,
  { paths, ports, findings }: { paths: DataDirPaths; ports: CheckPorts; findings: Findings },
): Promise<void> {
  const where = `${paths.snapshots}, snapshot of entry ${index}`;
  await findings.of(where, async () => {
    if (received.states.has(index)) {
      const { backend } = await received.states.open(index);
      try {
        await loadMeta(backend);
      } finally {
        await backend.close();
      }
      return;
    }
    const opened = received.open(index);
    try {
      if (opened.facts.index !== index)
        findings.add(
          where,
          `its consistent index is ${opened.facts.index}, which does not match its name`,
        );
      await checkPages(opened.file, ports.yieldTurn);
    } finally {
      opened.close();
    }
  });
  findings.note(where, 'received from the leader; the next start installs it');
}
