/**
 * Opens what a member has on disk, in the one safe order: the backend first, whose lock is the
 * lock of the data directory, then the newest snapshot and the log behind it; checks that they
 * belong together; makes them when the member is new. Nothing is repaired that could lose
 * acknowledged writes: such a state is refused.
 */
import { dirname } from 'node:path';
import type { ClusterId, LogIndex, MemberId } from '../../base/ids.ts';
import type { Backend } from '../../base/ports/backend.ts';
import type { FileSystem } from '../../base/ports/file-system.ts';
import type { Logger } from '../../base/ports/logger.ts';
import { type BackendMeta, loadMeta } from '../../mvcc/index.ts';
import {
  ConfState,
  type Entry,
  type HardState,
  type Snapshot,
  WalMetadata,
} from '../../pb/index.ts';
import type { Row } from '../../v2/index.ts';
import {
  createWal,
  type LogWriter,
  openWal,
  readWal,
  SnapshotFiles,
  type SnapshotId,
  startSnapshot,
  validSnapshots,
  type WalPosition,
  walExists,
} from '../../wal/index.ts';
import { parseConfState } from '../apply/conf-state-json.ts';
import { ServerError } from '../cluster/server-error.ts';
import type { KeptStates, StagedState, StageState } from '../snapshot/ports.ts';
import { ReceivedSnapshots } from '../snapshot/received-snapshots.ts';
import { chooseDatabase, type DatabaseChoice } from './database-choice.ts';
import { mkdirDurable } from './durable-mkdir.ts';
import { EtcdDbFiles } from './etcd-db-files.ts';
import type { FileLocks } from './file-locks.ts';
import { checkHistory, checkTogether, logIdentity } from './log-checks.ts';
import { type LeftoverFiles, setAsideNewerFiles } from './newer-files.ts';
import { loadPendingV2Rows } from './pending-v2-import.ts';
import { type OpenState, type RecoverStatePorts, recoverState } from './recover-state.ts';
import { advised, adviseOnMixedFiles, unfitDatabase } from './start-advice.ts';
import { type TakeOverOptions, type TakeOverPorts, takeOver } from './take-over.ts';

export interface StorageOptions {
  readonly dataDir: string;
  /** Folder of the log; inside the data directory unless given. */
  readonly walDir: string | undefined;
  /** Size of the log's segments; tests use a small one. */
  readonly segmentBytes?: number;
  /** Learners that the cluster may have; one unless given. */
  readonly maxLearners?: number;
  /** Whether to take over a directory of etcd in spite of clients' data in its v2 store. */
  readonly dropsV2Content?: boolean;
  /** Keeps such data, to be imported into the replicated v2 store. */
  readonly enableV2?: boolean;
  /**
   * Says who a new member is; not called when there is a log already. If it rejects, so does the
   * start.
   */
  identity(): Promise<StorageIdentity>;
}

export interface StorageIdentity {
  readonly member: MemberId;
  readonly cluster: ClusterId;
}

export interface StoragePorts {
  readonly files: FileSystem;
  readonly logger: Logger;
  /** Opens the backend under a folder, holding its lock. */
  openBackend(folder: string): Promise<Backend>;
  /** Begins a state beside the one that is open in that folder. */
  stageBackend(folder: string): Promise<StagedState>;
  /** The states beside that one which wait to be installed. */
  keptStates(folder: string): KeptStates;
  /** Finds files of the backend under a folder that are newer than the rest of it, before it is opened. */
  readonly leftovers?: (folder: string) => LeftoverFiles | undefined;
  readonly locks: FileLocks;
  readonly yieldTurn: () => Promise<void>;
}

/** The storage of a member: found on disk, or made for a new one. */
export interface OpenedStorage {
  readonly backend: Backend;
  readonly meta: BackendMeta;
  readonly member: MemberId;
  readonly cluster: ClusterId;
  /** True when the log holds nothing that counts: the member has to be bootstrapped. */
  readonly isNew: boolean;
  readonly hardState: HardState;
  /** Entries behind `snapshot`. */
  readonly entries: Entry[];
  readonly snapshot: SnapshotId;
  /** The voting configuration as of `meta.consistentIndex`. */
  readonly confState: ConfState;
  readonly position: WalPosition;
  readonly snapshotDirectory: string;
  /** Snapshots that have come from other members. */
  readonly received: ReceivedSnapshots;
  /** Begins a state beside this one. */
  readonly stage: StageState;
  /** The database of the real etcd that had the data directory before, until it is removed. */
  readonly former: EtcdDbFiles | undefined;
  /** Keys of the v2 API that a real etcd had here, and that the cluster does not have yet. */
  readonly pendingV2Rows: readonly Row[];
}

/** Opens the storage of a member, or makes it. When it rejects, nothing is left open. */
export async function openStorage(
  options: StorageOptions,
  ports: StoragePorts,
): Promise<OpenedStorage> {
  try {
    return await openOrCreate(options, ports);
  } catch (error) {
    adviseOnMixedFiles(error, options);
    throw error;
  }
}

async function openOrCreate(options: StorageOptions, ports: StoragePorts): Promise<OpenedStorage> {
  const { files, logger } = ports;
  const memberDir = `${options.dataDir}/member`;
  const snapshotDirectory = `${memberDir}/snap`;
  const walDirectory = options.walDir ?? `${memberDir}/wal`;
  const former = EtcdDbFiles.find(snapshotDirectory, files, logger);
  if (former !== undefined) refuseRunning(former, ports);
  for (const folder of [options.dataDir, memberDir, snapshotDirectory, dirname(walDirectory)]) {
    mkdirDurable(files, folder);
  }
  const kvDirectory = `${memberDir}/kv`;
  const paths = { memberDir, walDirectory, snapshotDirectory };
  setAsideLeftovers(ports.leftovers?.(kvDirectory), paths, ports);
  let backend = await ports.openBackend(kvDirectory);
  let isEtcdsAlone = false;
  try {
    const found = await loadMeta(backend);
    isEtcdsAlone = former !== undefined && found.consistentIndex === 0;
    const segments =
      options.segmentBytes === undefined ? {} : { segmentBytes: options.segmentBytes };
    const needsWal = !walExists(files, walDirectory);
    if (needsWal) {
      refuseWithoutLog({ folder: kvDirectory, meta: found }, former, walDirectory);
      const metadata = metadataOf(await options.identity());
      createWal({ ...segments, files, directory: walDirectory, metadata });
    }
    const where = { ...segments, directory: walDirectory, isJustCreated: needsWal };
    const snapshot = newestSnapshot(paths, ports, found.consistentIndex);
    const received = new ReceivedSnapshots(snapshotDirectory, files, ports.keptStates(kvDirectory));
    const stage = (): Promise<StagedState> => ports.stageBackend(kvDirectory);
    const current = { backend, meta: found };
    const wal = {
      begins: snapshot?.metadata.index ?? 0,
      last: () => walEnd(walDirectory, snapshot, files),
    };
    const choice = former === undefined ? undefined : chooseDatabase(current, former, wal);
    const settling = { ...options, former, choice, walDirectory, snapshot };
    const state = await settledState(current, settling, { ...ports, received, stage });
    const { meta } = state;
    backend = state.backend;
    const log = readLog(where, { snapshot, meta, former, choice }, ports);
    const last = log.snapshotId.index + log.opened.entries.length;
    const kept = keptDatabase({ former, choice }, { memberDir, walEnd: last }, ports);
    // Snapshots that an etcd has left may still be of use to it, and go with its database.
    if (kept === undefined) received.removeFiles();
    received.states.removeThrough(Infinity);
    const identity = logIdentity(log.opened.metadata);
    return {
      backend,
      meta,
      member: identity.nodeID,
      cluster: identity.clusterID,
      // A new log gets its first entries and its first hard state in one write, the hard state
      // last. Entries without one are what a power loss left of that write: it has to be done
      // again.
      isNew: log.opened.hardState.term === 0 && log.snapshotId.index === 0,
      hardState: log.opened.hardState,
      entries: log.opened.entries,
      snapshot: log.snapshotId,
      confState: confStateOf(meta, snapshot),
      position: log.opened.position,
      snapshotDirectory,
      received,
      stage,
      former: kept,
      pendingV2Rows: await loadPendingV2Rows(backend),
    };
  } catch (error) {
    if (isEtcdsAlone) await withdraw(backend, kvDirectory, ports);
    else await backend.close();
    throw error;
  }
}

/**
 * Closes and removes a state that has nothing but what etcd's database has, so that a refused start
 * leaves the directory as it was. It is renamed under its lock: no start finds half of it.
 */
async function withdraw(backend: Backend, folder: string, ports: StoragePorts): Promise<void> {
  const { files, logger } = ports;
  const aside = `${folder}.refused`;
  try {
    try {
      files.rename(folder, aside);
      files.syncDirectory(dirname(folder));
    } finally {
      await backend.close();
    }
    files.removeTree(aside);
  } catch (error) {
    logger.warn('failed to clean up after an aborted start', { folder, error });
  }
}

/**
 * Resolves when both have released their files; with an error when the log could not write
 * everything. `lastUse` of the backend is made when the log is whole and closed.
 */
export async function closeStorage(
  log: LogWriter,
  backend: Backend,
  lastUse?: () => Promise<void>,
): Promise<Error | undefined> {
  const unwritten = await new Promise<Error | undefined>((resolve) => log.close(resolve));
  if (unwritten === undefined) await lastUse?.();
  await backend.close();
  return unwritten;
}

interface Database {
  readonly former: EtcdDbFiles | undefined;
  readonly choice: DatabaseChoice | undefined;
}

/**
 * The state to go on with, after a crash in an installation or from the database of an etcd, too.
 */
async function settledState(
  current: OpenState,
  { former, choice, ...options }: Omit<TakeOverOptions, 'former'> & Database,
  ports: TakeOverPorts & RecoverStatePorts,
): Promise<OpenState> {
  if (former === undefined) return recoverState(current, options.snapshot, ports);
  if (choice?.kind === 'take-over') return takeOver(current, { ...options, former }, ports);
  if (choice?.kind === 'unfit') throw unfitDatabase(former.database, choice);
  if (choice?.kind === 'known') {
    const beside = { database: former.database, 'its-index': choice.index };
    const index = current.meta.consistentIndex;
    ports.logger.info('using member/kv; ignoring member/snap/db', { index, ...beside });
  }
  return recoverState(current, options.snapshot, ports);
}

/**
 * Sets a database aside that is of no use, and returns any other. To be called once the state has
 * proved to fit the WAL.
 */
function keptDatabase(
  { former, choice }: Database,
  where: { readonly memberDir: string; readonly walEnd: LogIndex },
  ports: StoragePorts,
): EtcdDbFiles | undefined {
  if (former === undefined) return undefined;
  if (choice?.kind === 'newer') {
    setAsideNewerFiles({ paths: [former.database], index: choice.index }, where, ports);
  } else if (choice?.kind === 'unreadable') {
    const fields = { error: choice.error, 'moved-to': former.setAside() };
    ports.logger.warn('member/snap/db is corrupt; using member/kv and the WAL', fields);
  } else return former;
  return undefined;
}

/** Moves leftover files of the backend away if they hold entries that the WAL does not have. */
function setAsideLeftovers(
  leftovers: LeftoverFiles | undefined,
  paths: Record<'memberDir' | 'walDirectory' | 'snapshotDirectory', string>,
  ports: StoragePorts,
): void {
  if (leftovers === undefined || !walExists(ports.files, paths.walDirectory)) return;
  const last = walEnd(paths.walDirectory, newestSnapshot(paths, ports), ports.files);
  if (leftovers.index > last) setAsideNewerFiles(leftovers, { ...paths, walEnd: last }, ports);
}

function walEnd(directory: string, snapshot: Snapshot | undefined, files: FileSystem): LogIndex {
  const start = snapshot?.metadata ?? { index: 0, term: 0 };
  return start.index + readWal({ files, directory, start }).entries.length;
}

/** Refuses the database of an etcd that runs. The caller locks the WAL (`platform/wal-lock.ts`). */
function refuseRunning({ database }: EtcdDbFiles, { locks }: StoragePorts): void {
  if (locks.lockedByOthers([database]).length === 0) return;
  throw refused(`${database} is in use by another process: is etcd running on this directory?`);
}

/** Refuses state whose log is elsewhere, or lost: a new log would begin before it. */
function refuseWithoutLog(
  state: { readonly folder: string; readonly meta: BackendMeta },
  former: EtcdDbFiles | undefined,
  walDirectory: string,
): void {
  const isOurs = state.meta.consistentIndex > 0;
  if (!isOurs && (former === undefined || former.print.index === 0)) return;
  const holder = isOurs ? state.folder : former?.database;
  const advice = 'if the WAL is stored elsewhere, set --wal-dir';
  throw refused(`${holder} has data, but there is no WAL in ${walDirectory}: ${advice}`);
}

function metadataOf({ member, cluster }: StorageIdentity): Uint8Array {
  return WalMetadata.encode({ nodeID: member, clusterID: cluster });
}

function newestSnapshot(
  where: { readonly walDirectory: string; readonly snapshotDirectory: string },
  { files, logger }: StoragePorts,
  consistentIndex: LogIndex = 0,
): Snapshot | undefined {
  const snapshotFiles = new SnapshotFiles({ files, logger, directory: where.snapshotDirectory });
  const wal = { files, directory: where.walDirectory };
  const newest = snapshotFiles.newestIndex() ?? Infinity;
  // Until the next purge, older segments can be gigabytes. They are read only if something is amiss:
  // a break between them tells that an earlier copy was put back over the directory.
  if (newest <= consistentIndex) {
    const recent = validSnapshots(files, wal.directory, newest);
    const file = snapshotFiles.loadNewest(recent);
    if (file?.metadata.index === newest) return startSnapshot(wal, recent, file);
  }
  const recorded = validSnapshots(files, wal.directory);
  return startSnapshot(wal, recorded, snapshotFiles.loadNewest(recorded));
}

interface ReadLog {
  readonly snapshotId: SnapshotId;
  readonly opened: ReturnType<typeof openWal>;
}

function readLog(
  where: { directory: string; segmentBytes?: number; isJustCreated: boolean },
  found: Database & { readonly snapshot: Snapshot | undefined; readonly meta: BackendMeta },
  { files, logger }: StoragePorts,
): ReadLog {
  const { consistentIndex } = found.meta;
  const { index, term } = found.snapshot?.metadata ?? { index: 0, term: 0 };
  const snapshotId = { index, term };
  try {
    const opened = openWal({
      ...where,
      files,
      logger,
      start: snapshotId,
      accept: (last) => checkTogether(consistentIndex, { begins: index, last }),
    });
    checkHistory(found.meta, opened.entries);
    return { snapshotId, opened };
  } catch (error) {
    if (found.choice?.kind === 'unreadable') throw found.choice.error;
    if (found.former === undefined) throw error;
    throw advised(error, { member: found.former.memberDirectory, wal: where.directory });
  }
}

function confStateOf(meta: BackendMeta, snapshot: Snapshot | undefined): ConfState {
  if (meta.confState !== undefined) return parseConfState(meta.confState);
  return snapshot?.metadata.confState ?? ConfState.create({});
}

function refused(message: string): ServerError {
  return new ServerError('SERVER_START_REFUSED', message);
}
