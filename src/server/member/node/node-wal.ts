/**
 * The Ready loop's use of the WAL, and the owner of the rule that nothing durable gets ahead of it
 * (NODE-I1). Entries may be applied before they are synced, so every backend commit first waits for
 * {@link NodeWal.untilSynced}. Log snapshots, exports, snapshots for peers, compaction and
 * defragmentation all work from committed batches, and so inherit the rule.
 */
import type { LogIndex } from '../../../base/ids.ts';
import type { Entry, HardState } from '../../../pb/index.ts';
import type { Ready } from '../../../raft/index.ts';
import { encodeBatch, LOG_COMMANDS_MAX, type LogDone, type WalBatch } from '../../../wal/index.ts';
import type { MemberNodePorts } from './ports.ts';

type NodeWalPorts = Pick<MemberNodePorts, 'raft' | 'log' | 'clock' | 'fatal'>;

/** The interval between calls of {@link NodeWal.saveCommit}: that of etcd's backend commits. */
export const COMMIT_CHECK_MS = 100;
/** How long a new commit index waits for entries, whose write and sync it can share. */
const COMMIT_WAIT_MS = 70;

interface Waiter {
  readonly index: LogIndex;
  readonly resolve: () => void;
  readonly reject: (error: Error) => void;
}

export class NodeWal {
  readonly #ports: NodeWalPorts;
  /** At most one for each write buffer. */
  readonly #waiters: Waiter[] = [];
  /**
   * A HardState in which only the commit index changed, held for the next entries. Writing
   * each one at once would double the WAL writes and the wake-ups of both threads.
   */
  #unwrittenHardState: HardState | undefined;
  #unwrittenSinceMs = 0;
  /** The last entry of the newest backend commit, which may still be in flight. */
  #backendIndex: LogIndex = 0;
  /** An index at or shortly after the last committed membership change. */
  #membershipIndex: LogIndex = 0;
  /** The index that {@link drain} has synced. Raft learns of no write after the node has stopped. */
  #drainedIndex: LogIndex = 0;
  #failure: Error | undefined;

  constructor(ports: NodeWalPorts) {
    this.#ports = ports;
  }

  /** Backpressure: false while the WAL writer's queue is half full. */
  get hasRoom(): boolean {
    return this.#ports.log.pending < LOG_COMMANDS_MAX / 2;
  }

  /** Not cached: raft lowers it when a new leader overwrites synced entries. */
  get #syncedIndex(): LogIndex {
    return Math.max(this.#ports.raft.persistedIndex, this.#drainedIndex);
  }

  /**
   * Starts the write of `ready`, and calls `done` when it is durable. Without `mustSync` only the
   * commit index changed, which raft relearns after a crash: nothing is written, and `done` is not
   * called. `isForced`, for the commit of a membership change, syncs even a commit index alone.
   */
  write(ready: Ready, isForced: boolean, done: LogDone): void {
    const { log, fatal } = this.#ports;
    if (ready.snapshot !== undefined) {
      log.saveSnapshot(ready.snapshot, (error) => {
        if (error !== undefined) fatal(error);
      });
    }
    if (this.#unwrittenHardState === undefined && ready.hardState !== undefined)
      this.#unwrittenSinceMs = this.#ports.clock.monotonicMs();
    this.#unwrittenHardState = ready.hardState ?? this.#unwrittenHardState;
    if (isForced) this.#membershipIndex = ready.committedEntries.at(-1)?.index ?? 0;
    if (!ready.mustSync && !isForced) return;
    const batch = this.#takeBatch(ready.entries);
    log.append(isForced ? { ...batch, mustSync: true } : batch, done);
  }

  /**
   * Makes the commit index durable when writes pause (NODE-I21). A member that restarts without a
   * quorum, or is forced into a new cluster, keeps only the entries that it knows to be committed.
   */
  saveCommit(): void {
    const { raft, clock } = this.#ports;
    const state = this.#unwrittenHardState;
    if (state === undefined || clock.monotonicMs() < this.#unwrittenSinceMs + COMMIT_WAIT_MS)
      return;
    // A member keeps its whole WAL once its backend lists no other. The backend's index proves a commit too.
    const isAlone =
      raft.isSoleVoter &&
      raft.confState.learners.length === 0 &&
      this.#backendIndex >= this.#membershipIndex;
    this.writeCommit(!isAlone && state.commit > this.#backendIndex);
  }

  /** Writes a commit index that no entries have carried to the WAL. */
  writeCommit(mustSync = false): void {
    const { log, fatal } = this.#ports;
    if (this.#unwrittenHardState === undefined || !this.hasRoom) return;
    log.append({ ...this.#takeBatch([]), mustSync }, (error) => {
      if (error !== undefined) fatal(error);
    });
  }

  /** Resolves when the committed entry `index` is synced; undefined if it already is. */
  untilSynced(index: LogIndex): Promise<void> | undefined {
    this.#backendIndex = index;
    if (index <= this.#syncedIndex) return undefined;
    if (this.#failure !== undefined) return Promise.reject(this.#failure);
    return new Promise((resolve, reject) => this.#waiters.push({ index, resolve, reject }));
  }

  /** To be called after a completed write is reported to raft. */
  synced(): void {
    if (this.#waiters.length === 0) return;
    for (const waiter of this.#waiters.splice(0)) {
      if (waiter.index <= this.#syncedIndex) waiter.resolve();
      else this.#waiters.push(waiter);
    }
  }

  /** After the node has stopped: syncs all that may be applied, for the last backend commit. */
  drain(): void {
    const { raft } = this.#ports;
    const { commitIndex } = raft;
    if (commitIndex <= raft.persistedIndex) return;
    this.write(raft.ready(), true, (error) => {
      if (error !== undefined) return this.abort(error);
      this.#drainedIndex = commitIndex;
      this.synced();
    });
  }

  /** After the node has stopped: fails every wait for an entry that is not synced. */
  abort(error: Error): void {
    this.#failure = error;
    for (const { reject } of this.#waiters.splice(0)) reject(error);
  }

  /** Encodes `entries` together with the unwritten HardState, which the caller must now write. */
  #takeBatch(entries: readonly Entry[]): WalBatch {
    const state = this.#unwrittenHardState;
    this.#unwrittenHardState = undefined;
    return encodeBatch(entries, state);
  }
}
