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

export interface LogSnapshotOptions {
  /** Applied entries between two snapshots. */
  readonly snapshotCount: number;
  /** Entries before a snapshot that stay in memory, for members that lag behind. */
  readonly snapshotCatchupEntries: number;
  /**
   * When the log in memory has grown by so many bytes, a snapshot is due, however few entries they
   * are. Half as many are kept then; all, while a member is being sent the state.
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
  /** Size of the log in memory after the last snapshot. */
  #lastLogBytes: number;
  #isRunning = false;
  #isForced = false;

  constructor(options: LogSnapshotOptions, lastIndex: LogIndex, ports: LogSnapshotPorts) {
    this.#options = options;
    this.#lastIndex = lastIndex;
    this.#ports = ports;
    this.#lastLogBytes = ports.raft.logBytes;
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

  /** Removes files that are not needed any more. */
  purge(): void {
    const { maxWals, maxSnapshots } = this.#options;
    this.#ports.log.purge({ maxWals, maxSnapshots }, (error) => {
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
    logger.info('saved snapshot', { 'snapshot-index': index, 'compact-index': compactTo });
  }

  /**
   * The index up to which the log in memory is given up, now that there is a snapshot at `index`.
   */
  #compactTo(index: LogIndex, isForced: boolean): LogIndex {
    const { raft } = this.#ports;
    const { snapshotCatchupEntries, logBytesMax } = this.#options;
    const tailBase = Math.max(index - snapshotCatchupEntries, raft.tailBase(logBytesMax / 2));
    // A member that is being sent the state needs the entries after it: else it had to be sent
    // another.
    const awaited = Math.max(raft.awaitedAfter, raft.tailBase(logBytesMax));
    return Math.min(index, Math.max(1, Math.min(isForced ? index : tailBase, awaited)));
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
