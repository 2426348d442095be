/**
 * Opens a member's storage in the only safe order: first the backend, whose lock is the lock of the
 * data directory, then the newest snapshot and the WAL after it. Checks that they are consistent,
 * or creates them for a new member. If a repair could lose acknowledged writes, the start fails
 * instead.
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
import { storedMembership } from '../cluster/stored-membership.ts';
import type { KeptStates, StagedState, StageState } from '../state-transfer/ports.ts';
import { ReceivedSnapshots } from '../state-transfer/received-snapshots.ts';
import type { OpenSnapshotReader } from '../state-transfer/snapshot-reader.ts';
import { chooseDatabase, type DatabaseChoice } from './database-choice.ts';
import { mkdirDurable } from './durable-mkdir.ts';
import { DATABASE, EtcdDbFiles } from './etcd-db-files.ts';
import type { FileLocks } from './file-locks.ts';
import { type LeftoverFiles, setAsideNewerFiles } from './newer-files.ts';
import { loadPendingV2Rows } from './pending-v2-import.ts';
import { type OpenState, type RecoverStatePorts, recoverState } from './recover-state.ts';
import { updateStub } from './sidecar-stub.ts';
import { advise, hasOtherWal, unfitDatabase, withRestoreAdvice } from './start-advice.ts';
import { type TakeOverOptions, type TakeOverPorts, takeOver } from './take-over.ts';
import { checkNotUnfinished } from './unfinished-directory.ts';
import {
  checkHistory,
  checkWalCoversBackend,
  WalMismatchError,
  walIdentity,
} from './wal-checks.ts';
import { checkWalOwner, type ReadLog } from './wal-owner.ts';

export interface StorageOptions {
  readonly dataDir: string;
  /** The WAL directory; by default inside the data directory. */
  readonly walDir: string | undefined;
  /** The size of WAL segments. Tests use a small one. */
  readonly segmentBytes?: number;
  /** Maximum number of learners; 1 by default. */
  readonly maxLearners?: number;
  /** Whether to migrate an etcd data directory even if that drops client data in its v2 store. */
  readonly dropsV2Content?: boolean;
  /** Whether to keep that data, for import into the replicated v2 store. */
  readonly enableV2?: boolean;
  readonly checkNewVoter?: TakeOverOptions['checkNewVoter'];
  /** Throws if the member must not start with this WAL. */
  readonly checkLog?: (log: ReadLog) => void;
  /** Provides the IDs of a new member. Not called if a WAL exists. A rejection fails the start. */
  identity(): Promise<StorageIdentity>;
}

export interface StorageIdentity {
  readonly member: MemberId;
  readonly cluster: ClusterId;
}

export interface StoragePorts {
  readonly files: FileSystem;
  readonly logger: Logger;
  /** Opens and locks the backend in `directory`. */
  openBackend(directory: string): Promise<Backend>;
  /** Creates a staged backend next to the open one in `directory`. */
  stageBackend(directory: string): Promise<StagedState>;
  /** The staged backends in `directory` that are waiting to be installed. */
  keptStates(directory: string): KeptStates;
  /** By default, received snapshot files are read on the calling thread. */
  readonly openSnapshotReader?: OpenSnapshotReader;
  /**
   * Finds files in `directory` that are newer than the rest of the backend, before it is opened.
   */
  readonly leftovers?: (directory: string) => LeftoverFiles | undefined;
  readonly locks: FileLocks;
  readonly yieldTurn: () => Promise<void>;
}

/** A member's storage, either existing or newly created. */
export interface OpenedStorage {
  readonly backend: Backend;
  readonly meta: BackendMeta;
  readonly member: MemberId;
  readonly cluster: ClusterId;
  /** True if the WAL has no hard state or snapshot yet, so that the member must be bootstrapped. */
  readonly isNew: boolean;
  readonly hardState: HardState;
  /** The entries after `snapshot`. */
  readonly entries: Entry[];
  readonly snapshot: SnapshotId;
  /** The voting configuration as of `meta.consistentIndex`. */
  readonly confState: ConfState;
  readonly position: WalPosition;
  readonly snapshotDirectory: string;
  /** Snapshots received from other members. */
  readonly received: ReceivedSnapshots;
  /** Creates a staged backend, into which a snapshot can be imported. */
  readonly stage: StageState;
  /** etcd's database files in this data directory, until they are removed. */
  readonly etcdDbFiles: EtcdDbFiles | undefined;
  /** v2 keys from etcd's data directory that the cluster has not imported yet. */
  readonly pendingV2Rows: readonly Row[];
}

/** Opens or creates a member's storage. If it rejects, nothing is left open. */
export async function openStorage(
  options: StorageOptions,
  ports: StoragePorts,
): Promise<OpenedStorage> {
  checkNotUnfinished(options, ports.files);
  try {
    return await openOrCreate(options, ports);
  } catch (error) {
    advise(error, options, ports.files);
    throw error;
  }
}

async function openOrCreate(options: StorageOptions, ports: StoragePorts): Promise<OpenedStorage> {
  const { files, logger } = ports;
  const memberDir = `${options.dataDir}/member`;
  const snapshotDirectory = `${memberDir}/snap`;
  const walDirectory = options.walDir ?? `${memberDir}/wal`;
  const etcdDb = EtcdDbFiles.find(snapshotDirectory, files, logger);
  if (etcdDb !== undefined) checkEtcdNotRunning(etcdDb, ports);
  for (const folder of [options.dataDir, memberDir, snapshotDirectory, dirname(walDirectory)]) {
    mkdirDurable(files, folder);
  }
  const kvDirectory = `${memberDir}/kv`;
  const paths = { memberDir, walDirectory, snapshotDirectory };
  setAsideLeftovers(ports.leftovers?.(kvDirectory), paths, ports);
  let backend = await ports.openBackend(kvDirectory);
  let hasOnlyEtcdData = false;
  try {
    const found = await loadMeta(backend);
    hasOnlyEtcdData = etcdDb !== undefined && found.consistentIndex === 0;
    const segments =
      options.segmentBytes === undefined ? {} : { segmentBytes: options.segmentBytes };
    const needsWal = !walExists(files, walDirectory);
    if (needsWal) {
      checkNoDataWithoutWal(found, etcdDb, paths, files);
      const metadata = metadataOf(await options.identity());
      createWal({ ...segments, files, directory: walDirectory, metadata });
    }
    const where = { ...segments, directory: walDirectory, isJustCreated: needsWal };
    const snapshot = newestSnapshot(paths, ports, found.consistentIndex);
    const received = receivedSnapshots(snapshotDirectory, kvDirectory, ports);
    const stage = (): Promise<StagedState> => ports.stageBackend(kvDirectory);
    const current = { backend, meta: found };
    const wal = {
      begins: snapshot?.metadata.index ?? 0,
      last: () => walEnd(walDirectory, snapshot, files),
    };
    const choice = etcdDb === undefined ? undefined : chooseDatabase(current, etcdDb, wal);
    const resolveOptions = { ...options, etcdDb, choice, walDirectory, snapshot };
    const state = await resolveBackend(current, resolveOptions, { ...ports, received, stage });
    const { meta } = state;
    backend = state.backend;
    const log = readLog(where, { snapshot, meta, etcdDb, choice }, ports);
    await checkLog({ ...log.opened, directory: walDirectory, snapshot }, state, options, files);
    const last = log.snapshotId.index + log.opened.entries.length;
    const kept = keepOrSetAsideDatabase({ etcdDb, choice }, { memberDir, walEnd: last }, ports);
    await removeObsolete(kept, { snapshotDirectory, received }, files);
    const identity = walIdentity(log.opened.metadata);
    return {
      backend,
      meta,
      member: identity.nodeID,
      cluster: identity.clusterID,
      // Bootstrap writes the initial entries and then the hard state, in one write. Entries without
      // a hard state mean that a power loss tore that write, which must be repeated.
      isNew: log.opened.hardState.term === 0 && log.snapshotId.index === 0,
      hardState: log.opened.hardState,
      entries: log.opened.entries,
      snapshot: log.snapshotId,
      confState: confStateOf(meta, snapshot),
      position: log.opened.position,
      snapshotDirectory,
      received,
      stage,
      etcdDbFiles: kept,
      pendingV2Rows: await loadPendingV2Rows(backend),
    };
  } catch (error) {
    if (hasOnlyEtcdData) await discardBackend(backend, kvDirectory, ports);
    else await backend.close();
    throw error;
  }
}

async function checkLog(
  log: ReadLog,
  { backend, meta: { consistentIndex: index } }: OpenState,
  options: StorageOptions,
  files: FileSystem,
): Promise<void> {
  const memberDirectory = `${options.dataDir}/member`;
  const membership = await storedMembership(backend);
  checkWalOwner(log, { memberDirectory, index, membership, isUntouched: false }, files);
  options.checkLog?.(log);
}

/** etcd may still need the snapshots that it received, so they stay as long as its database, `kept`. */
async function removeObsolete(
  kept: EtcdDbFiles | undefined,
  { snapshotDirectory, received }: Pick<OpenedStorage, 'snapshotDirectory' | 'received'>,
  files: FileSystem,
): Promise<void> {
  if (kept === undefined) {
    await updateStub(`${snapshotDirectory}/${DATABASE}`, files);
    await received.removeFiles();
  }
  await received.states.removeThrough(Infinity);
}

/**
 * Closes and removes a backend that has only the content of etcd's database, so that a failed start
 * leaves the directory unchanged. It is renamed while locked, so that no start finds it half
 * removed.
 */
async function discardBackend(
  backend: Backend,
  folder: string,
  ports: StoragePorts,
): Promise<void> {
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
 * Closes the WAL and then the backend. Resolves with an error if the WAL could not write
 * everything. Otherwise `lastUse` runs between the two.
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
  readonly etcdDb: EtcdDbFiles | undefined;
  readonly choice: DatabaseChoice | undefined;
}

/**
 * The backend to start with, after finishing an interrupted snapshot install or importing etcd's
 * database, if either is needed.
 */
async function resolveBackend(
  current: OpenState,
  { etcdDb, choice, ...options }: Omit<TakeOverOptions, 'etcdDb'> & Database,
  ports: TakeOverPorts & RecoverStatePorts,
): Promise<OpenState> {
  if (etcdDb === undefined) return recoverState(current, options.snapshot, ports);
  if (choice?.kind === 'take-over') return takeOver(current, { ...options, etcdDb }, ports);
  if (choice?.kind === 'unfit') throw unfitDatabase(etcdDb.database, choice);
  if (choice?.kind === 'known') {
    const beside = { database: etcdDb.database, 'its-index': choice.index };
    const index = current.meta.consistentIndex;
    ports.logger.info('using member/kv; ignoring member/snap/db', { index, ...beside });
  }
  return recoverState(current, options.snapshot, ports);
}

/**
 * Moves an unusable database aside, and returns a usable one. Call it only after the backend has
 * been checked against the WAL.
 */
function keepOrSetAsideDatabase(
  { etcdDb, choice }: Database,
  where: { readonly memberDir: string; readonly walEnd: LogIndex },
  ports: StoragePorts,
): EtcdDbFiles | undefined {
  if (etcdDb === undefined) return undefined;
  if (choice?.kind === 'newer') {
    setAsideNewerFiles({ paths: [etcdDb.database], index: choice.index }, where, ports);
  } else if (choice?.kind === 'unreadable') {
    const fields = { error: choice.error, 'moved-to': etcdDb.setAside() };
    ports.logger.warn('member/snap/db is corrupt; using member/kv and the WAL', fields);
  } else return etcdDb;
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

/**
 * Throws if a running etcd has locked the database. The caller locks the WAL
 * (`server/platform/files/wal-lock.ts`).
 */
function checkEtcdNotRunning({ database }: EtcdDbFiles, { locks }: StoragePorts): void {
  if (locks.lockedByOthers([database]).length === 0) return;
  throw startupError(
    `${database} is in use by another process: is etcd running on this directory?`,
  );
}

/** Throws if there is data but no WAL. A new WAL would start before the data's consistent index. */
function checkNoDataWithoutWal(
  meta: BackendMeta,
  etcdDb: EtcdDbFiles | undefined,
  { memberDir, walDirectory }: Record<'memberDir' | 'walDirectory', string>,
  files: FileSystem,
): void {
  if (meta.consistentIndex > 0) throw missingWal(`${memberDir}/kv`, walDirectory);
  if (etcdDb !== undefined && etcdDb.fingerprint.index > 0)
    throw missingWal(etcdDb.database, walDirectory);
  if (hasOtherWal(memberDir, walDirectory, files)) throw missingWal(memberDir, walDirectory);
}

export function missingWal(holder: string, walDirectory: string): ServerError {
  const advice = 'if the WAL is stored elsewhere, set --wal-dir';
  const text = `${holder} has data, but there is no WAL in ${walDirectory}: ${advice}`;
  return new WalMismatchError('SERVER_START_REFUSED', text);
}

function metadataOf({ member, cluster }: StorageIdentity): Uint8Array {
  return WalMetadata.encode({ nodeID: member, clusterID: cluster });
}

/** The snapshot that the WAL is read from. Renames corrupt .snap files. */
export function newestSnapshot(
  where: { readonly walDirectory: string; readonly snapshotDirectory: string },
  { files, logger }: Pick<StoragePorts, 'files' | 'logger'>,
  consistentIndex: LogIndex = 0,
): Snapshot | undefined {
  const snapshotFiles = new SnapshotFiles({ files, logger, directory: where.snapshotDirectory });
  const wal = { files, directory: where.walDirectory };
  const newest = snapshotFiles.newestIndex() ?? Infinity;
  // Until the next purge, older segments can be gigabytes. They are read only if something is
  // wrong: a gap between them shows that an earlier copy was restored over the directory.
  if (newest <= consistentIndex) {
    const recent = validSnapshots(files, wal.directory, newest);
    const file = snapshotFiles.loadNewest(recent);
    if (file?.metadata.index === newest) return startSnapshot(wal, recent, file);
  }
  const recorded = validSnapshots(files, wal.directory);
  return startSnapshot(wal, recorded, snapshotFiles.loadNewest(recorded));
}

interface OpenedLog {
  readonly snapshotId: SnapshotId;
  readonly opened: ReturnType<typeof openWal>;
}

function readLog(
  where: { directory: string; segmentBytes?: number; isJustCreated: boolean },
  found: Database & { readonly snapshot: Snapshot | undefined; readonly meta: BackendMeta },
  { files, logger }: StoragePorts,
): OpenedLog {
  const { consistentIndex } = found.meta;
  const { index, term } = found.snapshot?.metadata ?? { index: 0, term: 0 };
  const snapshotId = { index, term };
  try {
    const opened = openWal({
      ...where,
      files,
      logger,
      start: snapshotId,
      // The backend commits only entries that the WAL has synced.
      syncedIndex: consistentIndex,
      accept: (last) => checkWalCoversBackend(consistentIndex, { begins: index, last }),
    });
    checkHistory(found.meta, opened.entries);
    return { snapshotId, opened };
  } catch (error) {
    if (found.choice?.kind === 'unreadable') throw found.choice.error;
    const member = found.etcdDb?.memberDirectory;
    if (member === undefined || hasOtherWal(member, where.directory, files)) throw error;
    throw withRestoreAdvice(error, { member, wal: where.directory });
  }
}

export function confStateOf(meta: BackendMeta, snapshot: Snapshot | undefined): ConfState {
  if (meta.confState !== undefined) return parseConfState(meta.confState);
  return snapshot?.metadata.confState ?? ConfState.create({});
}

function startupError(message: string): ServerError {
  return new ServerError('SERVER_START_REFUSED', message);
}

function receivedSnapshots(snapshots: string, kv: string, ports: StoragePorts): ReceivedSnapshots {
  const states = ports.keptStates(kv);
  return new ReceivedSnapshots(snapshots, ports.files, states, ports.openSnapshotReader);
}
