/**
 * The Ready loop's use of the WAL, and the owner of the rule that no other data on disk gets ahead
 * of the synced WAL (NODE-I1). Entries may be applied before they are synced, so every backend
 * commit first waits for {@link NodeWal.untilSynced}. Log snapshots, exports, snapshots for peers,
 * compaction and defragmentation all work from committed batches, and so inherit the rule.
 */

import { guarded } from '../../../base/guarded.ts';
import type { LogIndex } from '../../../base/ids.ts';
import type { Ready } from '../../../raft/index.ts';
import { encodeBatch, LOG_COMMANDS_MAX, type LogDone } from '../../../wal/index.ts';
import { CommitSaver } from './commit-saver.ts';
import type { MemberNodePorts } from './ports.ts';

type NodeWalPorts = Pick<MemberNodePorts, 'raft' | 'log' | 'clock' | 'fatal' | 'isWalStalled'>;

interface Waiter {
  readonly index: LogIndex;
  readonly resolve: () => void;
  readonly reject: (error: Error) => void;
}

export class NodeWal {
  readonly commits: CommitSaver;
  readonly #ports: NodeWalPorts;
  /** At most one for each write buffer. */
  readonly #waiters: Waiter[] = [];
  /** The last entry of the newest backend commit, which may still be in flight. */
  #backendIndex: LogIndex = 0;
  /** An index at or shortly after the last committed membership change. */
  #membershipIndex: LogIndex = 0;
  /**
   * The index that {@link drain} has synced. Raft learns of no write after the node has stopped.
   */
  #drainedIndex: LogIndex = 0;
  #failure: Error | undefined;

  constructor(ports: NodeWalPorts) {
    this.#ports = ports;
    this.commits = new CommitSaver({
      log: ports.log,
      clock: ports.clock,
      fatal: ports.fatal,
      isWalStalled: ports.isWalStalled,
      hasRoom: () => this.hasRoom,
      isAlone: () => this.#isAlone,
      backendIndex: () => this.#backendIndex,
    });
  }

  /** Whether both raft and the backend list no other member. */
  get #isAlone(): boolean {
    const { raft } = this.#ports;
    return (
      raft.isSoleVoter &&
      raft.confState.learners.length === 0 &&
      this.#backendIndex >= this.#membershipIndex
    );
  }

  /** Backpressure: false while the WAL writer's queue is half full. */
  get hasRoom(): boolean {
    return this.#ports.log.pending < LOG_COMMANDS_MAX / 2;
  }

  /** The last synced index. Not cached: raft lowers it when a new leader overwrites entries. */
  get #syncedIndex(): LogIndex {
    return Math.max(this.#ports.raft.persistedIndex, this.#drainedIndex);
  }

  /**
   * Starts the write of `ready`, and calls `done` when it is durable. Without `mustSync` only the
   * commit index changed, which {@link commits} writes later, and `done` is not
   * called. `isForced`, for the commit of a membership change, syncs even a commit index alone.
   */
  write(ready: Ready, isForced: boolean, done: LogDone): void {
    const { log, fatal } = this.#ports;
    if (ready.snapshot !== undefined) {
      log.saveSnapshot(ready.snapshot, (error) => {
        if (error !== undefined) fatal(error);
      });
    }
    if (ready.hardState !== undefined) this.commits.changed(ready.hardState);
    if (isForced) this.#membershipIndex = ready.committedEntries.at(-1)?.index ?? 0;
    if (!ready.mustSync && !isForced) return;
    const { state, commit } = this.commits.takeForSync();
    const batch = encodeBatch(ready.entries, state);
    log.append(isForced ? { ...batch, mustSync: true } : batch, (error) => {
      if (error === undefined) guarded(() => this.commits.synced(commit), fatal);
      done(error);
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

  /**
   * After the node has stopped: syncs all committed entries. They may have been applied, and the
   * last backend commit waits for them.
   */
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
}
