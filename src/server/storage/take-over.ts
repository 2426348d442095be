/**
 * Takes over the data directory of a real etcd: its database becomes our state, its log and its
 * .snap files go on as ours. Its files are only read here; they are removed when the member has a
 * state on disk that has all of theirs (`etcd-db-files.ts`). README.md has the order, and the crashes.
 */

import type { LogIndex, MemberId } from '../../base/ids.ts';
import type { Backend } from '../../base/ports/backend.ts';
import type { FileSystem } from '../../base/ports/file-system.ts';
import type { Logger } from '../../base/ports/logger.ts';
import { utf8Bytes } from '../../base/utf8.ts';
import { loadMeta, WriteBuffer } from '../../mvcc/index.ts';
import type { Entry, Snapshot } from '../../pb/index.ts';
import { FormerStore } from '../../v2/index.ts';
import { readWal } from '../../wal/index.ts';
import { checkServerVersion, checkStorageVersion, isTooOld } from '../cluster/check-version.ts';
import { hexId } from '../cluster/member.ts';
import { ServerError } from '../cluster/server-error.ts';
import { CLUSTER_VERSION_KEY, type Membership, rowText } from '../cluster/stored-membership.ts';
import { type ImportProgress, importSnapshot } from '../snapshot/import-snapshot.ts';
import type { StageState } from '../snapshot/ports.ts';
import { namingFile, type OpenedSnapshot, openSnapshot } from '../snapshot/snapshot-file.ts';
import { membershipIn } from '../snapshot/snapshot-membership.ts';
import type { StagedSnapshot } from '../snapshot/stage-snapshot.ts';
import { type DbFingerprint, rememberDatabases } from './db-fingerprint.ts';
import type { EtcdDbFiles } from './etcd-db-files.ts';
import { checkTogether, logIdentity } from './log-checks.ts';
import { MembershipReplay } from './membership-replay.ts';
import { savePendingV2Rows } from './pending-v2-import.ts';
import { logPromotions } from './promotions.ts';
import { type OpenState, replaced } from './recover-state.ts';
import { SNAPSHOT_FILE_MISSING } from './start-advice.ts';

export interface TakeOverOptions {
  readonly former: EtcdDbFiles;
  readonly walDirectory: string;
  /** The snapshot that the WAL is read from; without `data` if its .snap file is missing. */
  readonly snapshot: Snapshot | undefined;
  /** Learners that the cluster may have. */
  readonly maxLearners?: number;
  /** Whether data of clients in the v2 store is left behind, instead of a reason to refuse. */
  readonly dropsV2Content?: boolean;
  /** Keeps such data, to be imported into the replicated v2 store. */
  readonly enableV2?: boolean;
}

export interface TakeOverPorts {
  readonly files: FileSystem;
  readonly logger: Logger;
  readonly stage: StageState;
  readonly yieldTurn: () => Promise<void>;
}

/** Rows and bytes between two lines of progress in the log. */
const ROWS_PER_REPORT = 500_000;
const BYTES_PER_REPORT: number = 128 * 1024 * 1024;

/**
 * The state to go on with, made of the database of etcd; `current` is closed then. If no entry is in
 * the database, that is `current`. When it rejects, with ServerError, WalError, BboltError, SnapshotError,
 * BackendError or FileError, `current` is still open, and nothing of etcd's has changed.
 */
export async function takeOver(
  current: OpenState,
  options: TakeOverOptions,
  ports: TakeOverPorts,
): Promise<OpenState> {
  const { former, snapshot } = options;
  const { files, logger } = ports;
  const found = newestSnapshot(former, snapshot?.metadata.index ?? 0, files);
  if (found === undefined) return current;
  const { path, state } = found;
  try {
    const { index } = state.facts;
    const replay = replayedTo(index, state, options, ports);
    if (index === 0) return current;
    logger.info('migrating an etcd data directory in place', {
      database: path,
      'consistent-index': index,
      members: replay.membership.members.map(({ id }) => hexId(id)),
      'cluster-version': replay.membership.version,
      'former-index': current.meta.consistentIndex,
    });
    const staged = await imported(found, { ...replay, print: former.print }, ports);
    return await replaced(current, staged, ports.yieldTurn);
  } finally {
    state.close();
  }
}

/**
 * The database of etcd, or a newer snapshot that etcd had received and not yet put in its place, as
 * it does at its start. Undefined when there is nothing yet.
 */
function newestSnapshot(
  former: EtcdDbFiles,
  snapshotIndex: LogIndex,
  files: FileSystem,
): { path: string; state: OpenedSnapshot } | undefined {
  const { database } = former;
  const state = former.open();
  const index = state?.facts.index ?? 0;
  if (index >= snapshotIndex) return state === undefined ? undefined : { path: database, state };
  state?.close();
  const path = former.snapshotAt(snapshotIndex);
  if (path !== undefined) return openedWithSnapshot(path, snapshotIndex, files);
  const text = `${database} ends with entry ${index}, but the WAL starts after entry ${snapshotIndex}`;
  throw refused(`${text}: ${SNAPSHOT_FILE_MISSING}`);
}

function openedWithSnapshot(
  path: string,
  index: LogIndex,
  files: FileSystem,
): { path: string; state: OpenedSnapshot } {
  const state = openSnapshot(files, path);
  if (state.facts.index >= index) return { path, state };
  state.close();
  const ends = `database file (${path} index ${state.facts.index})`;
  throw refused(`${ends} does not match with snapshot (index ${index})`);
}

/** The voters and members at some entry. */
interface Replayed extends Pick<MembershipReplay, 'place' | 'membership'> {
  /** The keys of clients in the v2 store, if they are to be kept. */
  readonly tree?: FormerStore | undefined;
}

/**
 * The voters and members at entry `index`, by the log. Throws SERVER_START_REFUSED when this server
 * must not, or cannot, go on with log and state.
 */
function replayedTo(
  index: LogIndex,
  state: OpenedSnapshot,
  { walDirectory, snapshot, maxLearners, ...wanted }: TakeOverOptions,
  { files, logger }: TakeOverPorts,
): Replayed {
  checkStorageVersion(state.facts.storageVersion);
  const { index: begins, term } = snapshot?.metadata ?? { index: 0, term: 0 };
  const log = readWal({ files, directory: walDirectory, start: { index: begins, term } });
  checkTogether(index, { begins, last: begins + log.entries.length });
  const { nodeID: local, clusterID: cluster } = logIdentity(log.metadata);
  const tree = wanted.enableV2 === true ? new FormerStore() : undefined;
  const hasNoFile = snapshot !== undefined && snapshot.data === undefined;
  const stored = hasNoFile ? { index, membership: storedMembers(state) } : undefined;
  if (hasNoFile) logger.info('found no .snap file; taking the membership from the database');
  const options = { cluster, local, dropsV2Content: wanted.dropsV2Content ?? false, tree, stored };
  const replay = new MembershipReplay(
    maxLearners === undefined ? options : { ...options, maxLearners },
    snapshot,
  );
  if (replay.hasV2Content && tree === undefined) {
    const danger = 'v2 content detected, but validation check is being bypassed';
    logger.warn(`WARNING: --v2-deprecation=write-only-skip-check is enabled; ${danger}`);
  }
  const began = replay.membership;
  const { place, membership, promoted } = replayAll(replay, log.entries, index);
  checkCluster(replay);
  logPromotions(replay, state.file, { began, membership, promoted }, logger);
  const version = membership.version ?? kept(state);
  return { place, membership: { ...membership, version }, tree };
}

/** Throws SERVER_START_REFUSED if the database names no member, and MembershipError. */
function storedMembers({ file }: OpenedSnapshot): Membership {
  const membership = membershipIn(file);
  if (membership.members.length === 0)
    throw refused('there is no .snap file, and the database has no members');
  return membership;
}

/**
 * The cluster version in the database, for a cluster that began with a restored snapshot: its log
 * does not tell one, while its other members may be of etcd and hold it for decided. Undefined for
 * a version that is too low for us: the cluster decides again.
 */
function kept({ file }: OpenedSnapshot): string | undefined {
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

/**
 * Checks the cluster version at the end of the log, since all that is in the log will be applied.
 */
function checkCluster({ cluster }: MembershipReplay): void {
  const { version, isAlone, members } = cluster;
  if (isAlone || !isTooOld(version, isAlone)) {
    checkServerVersion(version, isAlone);
    return;
  }
  const found = `the cluster has ${members.length} members and is at version ${version}`;
  throw refused(`${found}: upgrade all of them to etcd 3.5 first`);
}

async function imported(
  { path, state }: { path: string; state: OpenedSnapshot },
  { place, membership, print, tree }: Replayed & { readonly print: DbFingerprint },
  { stage, logger, yieldTurn }: TakeOverPorts,
): Promise<StagedSnapshot> {
  const staged = await stage();
  const { backend } = staged;
  const report = new Reporter(logger);
  try {
    const onProgress = (progress: ImportProgress): void => report.progress(progress);
    await importSnapshot(state.file, place, { backend, yieldTurn, membership, onProgress });
    report.end();
    await remember(print, tree, backend);
    return { ...staged, place, meta: await loadMeta(backend) };
  } catch (error) {
    await staged.discard();
    throw namingFile(error, path);
  }
}

/** Has a state know the database that it was made of, and keep the tree that was beside it. */
async function remember(
  print: DbFingerprint,
  tree: FormerStore | undefined,
  backend: Backend,
): Promise<void> {
  const buffer = new WriteBuffer(await loadMeta(backend), backend);
  if (tree?.hasContent === true) {
    for (const row of tree.rows) {
      savePendingV2Rows(buffer, row);
      if (buffer.isFull) await buffer.flush();
    }
  }
  rememberDatabases(buffer, [print]);
  await buffer.flush();
}

/** Logs how far an import has come. */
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

function refused(message: string): ServerError {
  return new ServerError('SERVER_START_REFUSED', message);
}
