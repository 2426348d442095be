/**
 * Log snapshots: raft log positions from which a restart can replay, so that earlier entries can be
 * discarded. Each is a .snap file and a WAL record. Both are written only after the backend has
 * synced up to that index; otherwise a crash would leave a gap between the backend and the WAL.
 */

import { assert } from '../../../base/assert.ts';
import type { LogIndex, Term } from '../../../base/ids.ts';
import type { Logger } from '../../../base/ports/logger.ts';
import { utf8Bytes } from '../../../base/utf8.ts';
import type { WriteBuffer } from '../../../mvcc/index.ts';
import { type ConfState, Snapshot, SnapshotMetadata } from '../../../pb/index.ts';
import type { Raft } from '../../../raft/index.ts';
import type { LogWriter, WalError } from '../../../wal/index.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import { v2StoreJson } from '../../cluster/v2-store-json.ts';

/**
 * The fraction of `logBytesMax` that stays in memory, so that a new leader has the entries of a
 * slightly lagging follower at hand. The log is trimmed each time it has grown by as much.
 */
const TAIL_SHARE = 1 / 16;
/**
 * The fraction of `logBytesMax` that stays in memory once entries are several seconds old. A
 * follower that still lacks them can wait until they are read from the WAL.
 */
const OLD_TAIL_SHARE = 1 / 64;

export interface LogSnapshotOptions {
  /** Applied entries between two snapshots. */
  readonly snapshotCount: number;
  /** Entries before a snapshot that stay in memory, for members that lag behind. */
  readonly snapshotCatchupEntries: number;
  /**
   * Whether older entries may be sent from the WAL. A nonzero `--snapshot-catchup-entries` that is
   * given explicitly turns that off.
   */
  readonly sendsOlderEntries?: boolean;
  /**
   * A snapshot is also due after this many bytes of entries, which bounds what a restart reads. A
   * leader keeps as many in memory for followers that are slow but respond.
   */
  readonly logBytesMax: number;
  /** WAL segments to keep on disk, 0 for all. */
  readonly maxWals: number;
  /** .snap files to keep on disk, 0 for all. */
  readonly maxSnapshots: number;
}

export interface LogSnapshotPorts {
  readonly raft: Raft;
  readonly log: LogWriter;
  readonly buffer: WriteBuffer;
  readonly cluster: Cluster;
  readonly logger: Logger;
  readonly fatal: (error: unknown) => void;
}

/** The index and term of the last applied entry, and the raft configuration at that index. */
export interface AppliedPoint {
  readonly index: LogIndex;
  readonly term: Term;
  readonly confState: ConfState;
}

export class LogSnapshots {
  /**
   * A follower that needs this entry or an earlier one gets a snapshot, not entries from the WAL.
   */
  catchUpFloor: LogIndex;
  readonly #options: LogSnapshotOptions;
  readonly #ports: LogSnapshotPorts;
  /** The index of the log snapshot from which this state was opened or installed. */
  readonly #startIndex: LogIndex;
  #lastIndex: LogIndex;
  /** Size of the log in memory after the last snapshot, less what was trimmed since. */
  #lastLogBytes = 0;
  /** Size of the log in memory after the last attempt to trim it. */
  #trimmedLogBytes = 0;
  /** The applied index at the last {@link trimOld}. */
  #oldIndex: LogIndex = 0;
  #isRunning = false;
  #isPurging = false;
  #isForced = false;

  constructor(options: LogSnapshotOptions, lastIndex: LogIndex, ports: LogSnapshotPorts) {
    this.#options = options;
    this.#startIndex = lastIndex;
    this.#lastIndex = lastIndex;
    this.catchUpFloor = options.sendsOlderEntries === true ? 0 : lastIndex;
    this.#ports = ports;
  }

  /**
   * Forces a snapshot at the current or next applied entry, and keeps no catch-up entries. Used
   * when the cluster version changes, so that no server is sent entries that its version cannot
   * apply.
   */
  force(): void {
    this.#isForced = true;
  }

  /**
   * etcd's rule: a follower that needs this entry or an earlier one gets a snapshot, unless it has
   * proven that it shares this history. 0 where {@link catchUpFloor} allows no older entries at
   * all.
   */
  unprovenFloor(applied: LogIndex): LogIndex {
    const { sendsOlderEntries, snapshotCatchupEntries } = this.#options;
    if (sendsOlderEntries !== true) return 0;
    return Math.max(this.#startIndex, applied - snapshotCatchupEntries);
  }

  isDue(applied: LogIndex): boolean {
    if (this.#isRunning) return false;
    if (this.#isForced) return applied !== this.#lastIndex;
    const { snapshotCount, logBytesMax } = this.#options;
    const grownBytes = this.#ports.raft.logBytes - this.#lastLogBytes;
    return applied - this.#lastIndex > snapshotCount || grownBytes > logBytesMax;
  }

  /** Starts a snapshot at `point`, which must be the last applied entry. */
  make(point: AppliedPoint): void {
    assert(!this.#isRunning, 'log snapshots must not overlap');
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
   * on disk: a follower that lacks them is served from the WAL, or is sent the applied state.
   */
  trim(applied: LogIndex): void {
    const { raft } = this.#ports;
    if (raft.logBytes > this.#trimmedLogBytes + TAIL_SHARE * this.#options.logBytesMax)
      this.#trimTo(Math.min(applied, this.#baseByBytes()));
  }

  /**
   * Drops old entries from memory, down to {@link OLD_TAIL_SHARE}. To be called every few seconds:
   * under a light load, {@link trim} alone would keep minutes of entries.
   */
  trimOld(): void {
    const { raft } = this.#ports;
    const fitting = raft.compactIndexToFit(OLD_TAIL_SHARE * this.#options.logBytesMax);
    const index = Math.min(this.#oldIndex, fitting, raft.replicatedIndex);
    if (index >= raft.firstIndex) this.#trimTo(index);
    this.#oldIndex = raft.appliedIndex;
  }

  #trimTo(index: LogIndex): void {
    // Not during a snapshot: `#make` would mistake the trimmed log for an installed snapshot.
    if (this.#isRunning) return;
    const { raft } = this.#ports;
    const before = raft.logBytes;
    raft.compact(index);
    this.#lastLogBytes -= before - raft.logBytes;
    this.#trimmedLogBytes = raft.logBytes;
  }

  /** Removes the WAL and .snap files beyond `maxWals` and `maxSnapshots`. */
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
    // A newer snapshot from the leader was installed meanwhile, so this one is obsolete.
    if (index + 1 < raft.firstIndex) return;
    await awaitWal((done) => log.saveSnapshot(Snapshot.create({ data, metadata }), done));
    this.#lastIndex = index;
    const { snapshotCatchupEntries, sendsOlderEntries } = this.#options;
    // Keep the entries after a snapshot in flight, or its receiver would need another snapshot.
    const floor = Math.min(
      index - (isForced ? 0 : snapshotCatchupEntries),
      raft.pendingSnapshotIndex,
    );
    const isLimit = isForced || sendsOlderEntries !== true;
    if (isLimit) this.catchUpFloor = Math.max(this.catchUpFloor, floor);
    const byCount = isLimit ? floor : Math.min(floor, raft.replicatedIndex);
    const compactTo = Math.min(index, Math.max(1, byCount, this.#baseByBytes()));
    raft.compact(compactTo);
    this.#lastLogBytes = raft.logBytes;
    this.#trimmedLogBytes = raft.logBytes;
    logger.info('saved snapshot', { 'snapshot-index': index, 'compact-index': compactTo });
  }

  /** The index to compact the in-memory log to, according to the byte limits alone. */
  #baseByBytes(): LogIndex {
    const { raft } = this.#ports;
    const { logBytesMax } = this.#options;
    const preferred = Math.min(
      raft.compactIndexToFit(TAIL_SHARE * logBytesMax),
      raft.replicatedIndex,
    );
    return Math.max(preferred, raft.compactIndexToFit(logBytesMax));
  }
}

function awaitWal(start: (done: (error?: WalError) => void) => void): Promise<void> {
  return new Promise((resolve, reject) => {
    start((error) => {
      if (error === undefined) resolve();
      else reject(error);
    });
  });
}
