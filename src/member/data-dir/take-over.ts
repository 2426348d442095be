/**
 * In-place migration of an etcd data directory: the database is imported into the backend, and the
 * WAL and .snap files stay in use. etcd's files are only read here, and are removed once all their
 * content is durable in the backend (`etcd-db-files.ts`). README.md describes the steps and crash
 * recovery.
 */

import type { LogIndex, MemberId } from '../../base/ids.ts';
import type { Backend } from '../../base/ports/backend.ts';
import type { FileSystem } from '../../base/ports/file-system.ts';
import type { Logger } from '../../base/ports/logger.ts';
import { utf8Bytes } from '../../base/utf8.ts';
import { loadMeta, WriteBuffer } from '../../mvcc/index.ts';
import type { Entry, Snapshot } from '../../pb/index.ts';
import { EtcdV2Store } from '../../v2/index.ts';
import { readWal } from '../../wal/index.ts';
import type { ClusterFacts } from '../cluster/apply-differences.ts';
import { checkServerVersion, checkStorageVersion, isTooOld } from '../cluster/check-version.ts';
import { type ClusterMember, hexId } from '../cluster/member.ts';
import { ServerError } from '../cluster/server-error.ts';
import { CLUSTER_VERSION_KEY, type Membership, rowText } from '../cluster/stored-membership.ts';
import { type ImportProgress, importSnapshot } from '../state-transfer/import-snapshot.ts';
import type { StageState } from '../state-transfer/ports.ts';
import {
  findRevisionTooHigh,
  type OpenedSnapshot,
  openSnapshot,
  withFilePath,
} from '../state-transfer/snapshot-file.ts';
import { membershipIn } from '../state-transfer/snapshot-membership.ts';
import { rowsIn } from '../state-transfer/snapshot-rows.ts';
import type { StagedSnapshot } from '../state-transfer/stage-snapshot.ts';
import { type DbFingerprint, storeFingerprints } from './db-fingerprint.ts';
import type { EtcdDbFiles } from './etcd-db-files.ts';
import { MembershipReplay } from './membership-replay.ts';
import { savePendingV2Rows } from './pending-v2-import.ts';
import { learnersIn, logPromotions } from './promotions.ts';
import { type OpenState, replaceBackend } from './recover-state.ts';
import { SNAPSHOT_FILE_MISSING } from './start-advice.ts';
import { clusterFactsIn, votersPeers } from './take-over-peers.ts';
import {
  checkHistory,
  checkWalCoversBackend,
  WalMismatchError,
  walIdentity,
} from './wal-checks.ts';
import { checkWalOwner, type ReadLog } from './wal-owner.ts';

export interface TakeOverOptions {
  readonly etcdDb: EtcdDbFiles;
  readonly walDirectory: string;
  /** The snapshot that the WAL is read from; without `data` if its .snap file is missing. */
  readonly snapshot: Snapshot | undefined;
  /** Maximum number of learners. */
  readonly maxLearners?: number;
  /** Whether to drop client data in the v2 store, instead of failing the start. */
  readonly dropsV2Content?: boolean;
  /** Whether to keep that data, for import into the replicated v2 store. */
  readonly enableV2?: boolean;
  /** Rejects if a voter with this state must not run beside `others`. */
  readonly checkNewVoter?: CheckNewVoter | undefined;
}

export type CheckNewVoter = (
  facts: ClusterFacts,
  others: readonly ClusterMember[],
) => Promise<void>;

export interface TakeOverPorts {
  readonly files: FileSystem;
  readonly logger: Logger;
  readonly stage: StageState;
  readonly yieldTurn: () => Promise<void>;
}

/** Rows and bytes between two progress messages in the server log. */
const ROWS_PER_REPORT = 500_000;
const BYTES_PER_REPORT: number = 128 * 1024 * 1024;

/**
 * Imports etcd's database, closes `current`, and returns the new backend. Returns `current` if the
 * database has applied no entry. On ServerError, WalError, BboltError, SnapshotError, BackendError
 * or FileError, `current` stays open and etcd's files are unchanged.
 */
export async function takeOver(
  current: OpenState,
  options: TakeOverOptions,
  ports: TakeOverPorts,
): Promise<OpenState> {
  const { etcdDb, snapshot } = options;
  const { files, logger } = ports;
  const found = newestSnapshot(etcdDb, snapshot?.metadata.index ?? 0, files);
  if (found === undefined) return current;
  const { path, state } = found;
  try {
    const { index } = state.facts;
    const replay = replayWalTo(index, state, options, ports);
    if (index === 0) return current;
    const others = votersPeers(replay.local, replay.latest);
    if (others.length > 0) await options.checkNewVoter?.(clusterFactsIn(state.file), others);
    logger.info('migrating an etcd data directory in place', {
      database: path,
      'consistent-index': index,
      members: replay.membership.members.map(({ id }) => hexId(id)),
      'cluster-version': replay.membership.version,
      'former-index': current.meta.consistentIndex,
    });
    const staged = await importDatabase(
      found,
      { ...replay, fingerprint: etcdDb.fingerprint },
      ports,
    );
    return await replaceBackend(current, staged, ports.yieldTurn);
  } finally {
    state.close();
  }
}

/**
 * Runs the checks of {@link takeOver} without importing. Returns the file that it would import,
 * the member's ID and the membership at the end of the WAL, or undefined if there is no such file.
 */
export function checkTakeOver(
  { etcdDb, ...options }: Omit<TakeOverOptions, 'etcdDb'> & { etcdDb: EtcdDbFiles | undefined },
  ports: Pick<TakeOverPorts, 'files' | 'logger'>,
):
  | { readonly path: string; readonly local: MemberId; readonly membership: Membership }
  | undefined {
  const begins = options.snapshot?.metadata.index ?? 0;
  if (etcdDb === undefined) checkWalCoversBackend(0, { begins, last: begins });
  const found = etcdDb && newestSnapshot(etcdDb, begins, ports.files);
  if (etcdDb === undefined || found === undefined) return undefined;
  const { path, state } = found;
  try {
    const { local, membership, latest } = replayWalTo(
      state.facts.index,
      state,
      { ...options, etcdDb },
      ports,
    );
    return {
      path,
      local,
      membership: { ...latest, version: latest.version ?? membership.version },
    };
  } finally {
    state.close();
  }
}

/**
 * Opens the database or, as etcd does at startup, a newer snapshot that etcd had received but not
 * yet installed. Undefined if there is no data yet.
 */
function newestSnapshot(
  etcdDb: EtcdDbFiles,
  snapshotIndex: LogIndex,
  files: FileSystem,
): { path: string; state: OpenedSnapshot } | undefined {
  const { database } = etcdDb;
  const state = etcdDb.open();
  const index = state?.facts.index ?? 0;
  if (index >= snapshotIndex) return state === undefined ? undefined : { path: database, state };
  state?.close();
  const path = etcdDb.snapshotAt(snapshotIndex);
  if (path !== undefined) return openReceivedSnapshot(path, snapshotIndex, files);
  const text = `${database} ends with entry ${index}, but the WAL starts after entry ${snapshotIndex}`;
  throw new WalMismatchError('SERVER_START_REFUSED', `${text}: ${SNAPSHOT_FILE_MISSING}`);
}

function openReceivedSnapshot(
  path: string,
  index: LogIndex,
  files: FileSystem,
): { path: string; state: OpenedSnapshot } {
  const state = openSnapshot(files, path);
  if (state.facts.index >= index) return { path, state };
  state.close();
  const ends = `database file (${path} index ${state.facts.index})`;
  throw startupError(`${ends} does not match with snapshot (index ${index})`);
}

/** The voters and members at some entry. */
interface Replayed extends Pick<MembershipReplay, 'place' | 'membership'> {
  /** The keys of clients in the v2 store, if they are to be kept. */
  readonly tree?: EtcdV2Store | undefined;
}

/**
 * Replays the WAL to find the voters and members at entry `index`. Throws SERVER_START_REFUSED if
 * the WAL and the database are inconsistent, or are not supported by this server.
 */
function replayWalTo(
  index: LogIndex,
  state: OpenedSnapshot,
  { etcdDb, walDirectory, snapshot, maxLearners, ...v2Options }: TakeOverOptions,
  { files, logger }: Pick<TakeOverPorts, 'files' | 'logger'>,
): Replayed & { readonly local: MemberId; readonly latest: Membership } {
  checkStorageVersion(state.facts.storageVersion);
  const tooHigh = findRevisionTooHigh(state.file);
  if (tooHigh !== undefined) throw startupError(tooHigh);
  const { index: begins, term } = snapshot?.metadata ?? { index: 0, term: 0 };
  const log = readWal({ files, directory: walDirectory, start: { index: begins, term } });
  checkWalCoversBackend(index, { begins, last: begins + log.entries.length });
  checkOwnWal({ ...log, directory: walDirectory, snapshot }, state, etcdDb, files);
  const { nodeID: local, clusterID: cluster } = walIdentity(log.metadata);
  const tree = v2Options.enableV2 === true ? new EtcdV2Store() : undefined;
  const hasNoFile = snapshot !== undefined && snapshot.data === undefined;
  const stored = hasNoFile ? { index, membership: storedMembers(state) } : undefined;
  if (hasNoFile) logger.info('found no .snap file; taking the membership from the database');
  const options = {
    cluster,
    local,
    dropsV2Content: v2Options.dropsV2Content ?? false,
    tree,
    stored,
  };
  const replay = new MembershipReplay(
    maxLearners === undefined ? options : { ...options, maxLearners },
    snapshot,
  );
  if (replay.hasV2Content && tree === undefined) {
    const danger = 'v2 content detected, but validation check is being bypassed';
    logger.warn(`WARNING: --v2-deprecation=write-only-skip-check is enabled; ${danger}`);
  }
  const atSnapshot = replay.membership;
  const { place, membership, promoted } = replayAll(replay, log.entries, index);
  checkCluster(replay);
  if (maxLearners !== undefined) checkLearners(state, membership, maxLearners);
  logPromotions(replay, state.file, { atSnapshot, membership, promoted }, logger);
  const version = membership.version ?? storedClusterVersion(state);
  return { local, place, membership: { ...membership, version }, tree, latest: replay.membership };
}

function checkOwnWal(
  log: ReadLog,
  state: OpenedSnapshot,
  { memberDirectory, isUntouchedCopy: isUntouched }: EtcdDbFiles,
  files: FileSystem,
): void {
  const { index, term = 0 } = state.facts;
  const membership = membershipIn(state.file);
  checkWalOwner(log, { memberDirectory, index, membership, isUntouched }, files);
  // etcd 3.4 does not update the term that a later release has stored.
  if (!isTooOld(membership.version, false))
    checkHistory({ consistentIndex: index, term }, log.entries);
}

/**
 * With a lower limit than etcd had, the replay rejects a learner that the cluster has accepted. This
 * member would then disagree with the others about the membership.
 */
function checkLearners(
  { file }: OpenedSnapshot,
  { members, removed }: Membership,
  maxLearners: number,
): void {
  if (members.filter(({ isLearner }) => isLearner).length < maxLearners) return;
  const known = new Set([...members.map(({ id }) => id), ...removed]);
  if ([...learnersIn(file)].some((id) => !known.has(id)))
    throw startupError(
      `membership: too many learner members in cluster: set --max-learners, which is ${maxLearners}, as it was for etcd`,
    );
}

/** Throws SERVER_START_REFUSED if the database lists no member, or MembershipError. */
function storedMembers({ file }: OpenedSnapshot): Membership {
  const membership = membershipIn(file);
  if (membership.members.length === 0)
    throw startupError('there is no .snap file, and the database has no members');
  return membership;
}

/**
 * The cluster version in the database. A cluster restored from a snapshot has none in its raft log,
 * but its etcd members consider the stored one decided. Undefined if that version is too old for
 * etcd-ts, in which case the cluster decides again.
 */
function storedClusterVersion({ file }: OpenedSnapshot): string | undefined {
  const row = file.bucket(utf8Bytes('cluster'))?.get(CLUSTER_VERSION_KEY);
  const version = row === undefined ? undefined : rowText(row);
  return isTooOld(version, false) ? undefined : version;
}

function replayAll(
  replay: MembershipReplay,
  entries: readonly Entry[],
  index: LogIndex,
): Replayed & { readonly promoted: readonly MemberId[] } {
  const now = (): ReturnType<typeof replayAll> => ({
    place: replay.place,
    membership: replay.membership,
    promoted: [...replay.promoted],
  });
  let found = now();
  for (const entry of entries) {
    replay.apply(entry);
    if (entry.index === index) found = now();
  }
  return found;
}

/** Checks the cluster version at the end of the WAL, since all of its entries will be applied. */
function checkCluster({ cluster }: MembershipReplay): void {
  const { version, isAlone, members } = cluster;
  if (isAlone || !isTooOld(version, isAlone)) {
    checkServerVersion(version, isAlone);
    return;
  }
  const found = `the cluster has ${members.length} members and is at version ${version}`;
  throw startupError(`${found}: upgrade all of them to etcd 3.5 first`);
}

async function importDatabase(
  { path, state }: { path: string; state: OpenedSnapshot },
  { place, membership, fingerprint, tree }: Replayed & { readonly fingerprint: DbFingerprint },
  { stage, logger, yieldTurn }: TakeOverPorts,
): Promise<StagedSnapshot> {
  const staged = await stage();
  const { backend } = staged;
  const report = new Reporter(logger);
  try {
    const onProgress = (progress: ImportProgress): void => report.progress(progress);
    await importSnapshot(rowsIn(state.file), place, { backend, yieldTurn, membership, onProgress });
    report.end();
    await storeMigrationRows(fingerprint, tree, backend);
    return { ...staged, place, meta: await loadMeta(backend) };
  } catch (error) {
    await staged.discard();
    throw withFilePath(error, path);
  }
}

/** Stores the source database's fingerprint and the pending v2 keys in the new backend. */
async function storeMigrationRows(
  fingerprint: DbFingerprint,
  tree: EtcdV2Store | undefined,
  backend: Backend,
): Promise<void> {
  const buffer = new WriteBuffer(await loadMeta(backend), backend);
  if (tree?.hasContent === true) {
    for (const row of tree.rows) {
      savePendingV2Rows(buffer, row);
      if (buffer.isFull) await buffer.flush();
    }
  }
  storeFingerprints(buffer, [fingerprint]);
  await buffer.flush();
}

/** Logs the progress of an import. */
class Reporter {
  readonly #logger: Logger;
  #last: ImportProgress = { rows: 0, bytes: 0 };
  #reported: ImportProgress = this.#last;

  constructor(logger: Logger) {
    this.#logger = logger;
  }

  progress(progress: ImportProgress): void {
    this.#last = progress;
    const { rows, bytes } = this.#reported;
    if (progress.rows - rows < ROWS_PER_REPORT && progress.bytes - bytes < BYTES_PER_REPORT) return;
    this.#reported = progress;
    this.#logger.info("importing etcd's database", { ...progress });
  }

  end(): void {
    this.#logger.info("imported etcd's database", { ...this.#last });
  }
}

function startupError(message: string): ServerError {
  return new ServerError('SERVER_START_REFUSED', message);
}
