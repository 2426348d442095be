/**
 * Log snapshots: places in the log from which a start can go on, so that the log before them can be
 * given up. One is due after every so many applied entries. It is a .snap file and a record in the
 * log; both are written after the backend has synced the state up to that place, or a crash would
 * leave a gap between state and log.
 */
import type { LogIndex, Term } from '../../../base/ids.ts';
import type { Logger } from '../../../base/ports/logger.ts';
import { utf8Bytes } from '../../../base/utf8.ts';
import type { WriteBuffer } from '../../../mvcc/index.ts';
import { type ConfState, Snapshot, SnapshotMetadata } from '../../../pb/index.ts';
import type { Raft } from '../../../raft/index.ts';
import type { LogWriter, WalError } from '../../../wal/index.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import { v2StoreJson } from '../../cluster/v2-store-json.ts';

/** Of `logBytesMax`, the most that every member keeps: it may become leader of a slow follower. */
const KEPT_SHARE = 1 / 4;
/**
 * Of the database's size, what is worth keeping. Kept entries save a snapshot, and that of a small
 * database is cheap. They cost twice their size, since V8 frees them only in a full collection.
 */
const KEPT_DATABASE_SHARE = 1 / 32;
const KEPT_BYTES_MIN: number = 4 << 20;
/** Times `logBytesMax`, what a leader keeps for a follower that lags or is being sent a snapshot. */
const LAGGING_FACTOR = 4;
/** Of `logBytesMax`, the growth of the log in memory between two attempts to trim it. */
const TRIM_SHARE = 1 / 16;

export interface LogSnapshotOptions {
  /** Applied entries between two snapshots. */
  readonly snapshotCount: number;
  /** Entries before a snapshot that stay in memory, for members that lag behind. */
  readonly snapshotCatchupEntries: number;
  /**
   * After so many bytes of entries a snapshot is due, however few they are: a restart reads them
   * all. See {@link KEPT_SHARE} and {@link LAGGING_FACTOR} for the bytes that stay in memory.
   */
  readonly logBytesMax: number;
  /** Log files to keep on disk, 0 for all. */
  readonly maxWals: number;
  /** .snap files to keep on disk, 0 for all. */
  readonly maxSnapshots: number;
}

export interface LogSnapshotPorts {
  readonly raft: Raft;
  readonly log: LogWriter;
  readonly buffer: WriteBuffer;
  readonly cluster: Cluster;
  readonly size: { readonly inUseBytes: number };
  readonly logger: Logger;
  readonly fatal: (error: unknown) => void;
}

/** The place in the log of the last applied entry, and the voters there. */
export interface AppliedPoint {
  readonly index: LogIndex;
  readonly term: Term;
  readonly confState: ConfState;
}

export class LogSnapshots {
  readonly #options: LogSnapshotOptions;
  readonly #ports: LogSnapshotPorts;
  #lastIndex: LogIndex;
  /** Size of the log in memory after the last snapshot, less what was trimmed since. */
  #lastLogBytes = 0;
  /** Size of the log in memory after the last attempt to trim it. */
  #trimmedLogBytes = 0;
  #isRunning = false;
  #isPurging = false;
  #isForced = false;

  constructor(options: LogSnapshotOptions, lastIndex: LogIndex, ports: LogSnapshotPorts) {
    this.#options = options;
    this.#lastIndex = lastIndex;
    this.#ports = ports;
  }

  /**
   * Makes a snapshot due with the entry that is being applied, or the next one, and keeps no
   * entries before it. For a cluster that changes its version: servers of the one that it goes to must
   * not be sent entries that only another one knows.
   */
  force(): void {
    this.#isForced = true;
  }

  /** Whether so much has been applied since the last snapshot that one is due. */
  isDue(applied: LogIndex): boolean {
    if (this.#isRunning) return false;
    if (this.#isForced) return applied !== this.#lastIndex;
    const { snapshotCount, logBytesMax } = this.#options;
    const grownBytes = this.#ports.raft.logBytes - this.#lastLogBytes;
    return applied - this.#lastIndex > snapshotCount || grownBytes > logBytesMax;
  }

  /** Makes a snapshot of the state as it is at `point`, which is now. */
  make(point: AppliedPoint): void {
    this.#isRunning = true;
    const isForced = this.#isForced;
    this.#isForced = false;
    this.#make(point, isForced).then(
      () => {
        this.#isRunning = false;
      },
      (error: unknown) => this.#ports.fatal(error),
    );
  }

  /**
   * Drops applied entries from memory if there are too many bytes of them. That needs no snapshot
   * on disk: a follower that lacks them is sent the applied state.
   */
  trim(applied: LogIndex): void {
    const { raft } = this.#ports;
    const before = raft.logBytes;
    const isDue = before > this.#trimmedLogBytes + TRIM_SHARE * this.#options.logBytesMax;
    // `#make` takes a log that begins after its index for one that a leader's snapshot replaced.
    if (!isDue || this.#isRunning) return;
    raft.compact(Math.min(applied, this.#baseByBytes()));
    this.#lastLogBytes -= before - raft.logBytes;
    this.#trimmedLogBytes = raft.logBytes;
  }

  /** Removes files that are not needed any more. */
  purge(): void {
    // Purges would otherwise fill the queue of a WAL that hangs.
    if (this.#isPurging) return;
    this.#isPurging = true;
    const { maxWals, maxSnapshots } = this.#options;
    this.#ports.log.purge({ maxWals, maxSnapshots }, (error) => {
      this.#isPurging = false;
      if (error !== undefined) this.#ports.fatal(error);
    });
  }

  async #make(point: AppliedPoint, isForced: boolean): Promise<void> {
    const { raft, log, buffer, cluster, logger } = this.#ports;
    const { index, term, confState } = point;
    const { members, removed, version } = cluster;
    const data = utf8Bytes(v2StoreJson({ members, removed, version }));
    const metadata = SnapshotMetadata.create({ confState, index, term });
    logger.info('triggering snapshot', { 'snapshot-index': index, 'snapshot-term': term });
    await buffer.flush();
    // A later snapshot of another member was installed meanwhile: the log begins there, this one is
    // void.
    if (index + 1 < raft.firstIndex) return;
    await settled((done) => log.saveSnapshot(Snapshot.create({ data, metadata }), done));
    this.#lastIndex = index;
    const compactTo = this.#compactTo(index, isForced);
    raft.compact(compactTo);
    this.#lastLogBytes = raft.logBytes;
    this.#trimmedLogBytes = raft.logBytes;
    logger.info('saved snapshot', { 'snapshot-index': index, 'compact-index': compactTo });
  }

  /**
   * The index up to which the log in memory is given up, now that there is a snapshot at `index`.
   */
  #compactTo(index: LogIndex, isForced: boolean): LogIndex {
    const { raft } = this.#ports;
    const { snapshotCatchupEntries, logBytesMax } = this.#options;
    const tailBase = Math.max(index - snapshotCatchupEntries, this.#baseByBytes());
    // A member that is being sent the state needs the entries after it: else it had to be sent
    // another.
    const awaited = Math.max(
      raft.pendingSnapshotIndex,
      raft.compactIndexToFit(LAGGING_FACTOR * logBytesMax),
    );
    return Math.min(index, Math.max(1, Math.min(isForced ? index : tailBase, awaited)));
  }

  /** The index up to which the limits in bytes drop the log from memory. */
  #baseByBytes(): LogIndex {
    const { raft, size } = this.#ports;
    const { logBytesMax } = this.#options;
    const worthBytes = Math.max(KEPT_BYTES_MIN, KEPT_DATABASE_SHARE * size.inUseBytes);
    const keptBytes = Math.min(KEPT_SHARE * logBytesMax, worthBytes);
    const wanted = Math.min(raft.compactIndexToFit(keptBytes), raft.replicatedIndex);
    return Math.max(wanted, raft.compactIndexToFit(LAGGING_FACTOR * logBytesMax));
  }
}

function settled(start: (done: (error?: WalError) => void) => void): Promise<void> {
  return new Promise((resolve, reject) => {
    start((error) => {
      if (error === undefined) resolve();
      else reject(error);
    });
  });
}
