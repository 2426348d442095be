/**
 * Decides when a new commit index reaches the WAL (NODE-I21). A member that restarts without a
 * quorum, or is forced into a new cluster, keeps only the entries that it knows to be committed.
 *
 * The index normally travels with the next entries: writing each one at once would double the WAL
 * writes and the wake-ups of both threads.
 */

import { guarded } from '../../../base/guarded.ts';
import type { LogIndex } from '../../../base/ids.ts';
import type { HardState } from '../../../pb/index.ts';
import { encodeBatch } from '../../../wal/index.ts';
import type { MemberNodePorts } from './ports.ts';

/** The interval between calls of {@link CommitSaver.tick}; etcd commits its backend as often. */
export const COMMIT_CHECK_MS = 100;
/** How long a new commit index waits for entries to share an fsync with, before it gets its own. */
const SYNC_WAIT_MS = 70;

interface CommitSaverPorts
  extends Pick<MemberNodePorts, 'log' | 'clock' | 'fatal' | 'isWalStalled'> {
  readonly hasRoom: () => boolean;
  /**
   * Whether this is the cluster's only member. It then keeps its whole WAL after a crash, whatever
   * the saved commit index is, so that index needs no fsync.
   */
  readonly isAlone: () => boolean;
  /**
   * The index of the last entry in the newest backend commit. After a crash, the backend proves
   * that the entries up to this index are committed.
   */
  readonly backendIndex: () => LogIndex;
}

interface Waiter {
  readonly index: LogIndex;
  readonly done: () => void;
}

export class CommitSaver {
  readonly #ports: CommitSaverPorts;
  /** By ascending index. */
  readonly #waiters: Waiter[] = [];
  /** The newest HardState, until it is given to the WAL. */
  #unwritten: HardState | undefined;
  /**
   * The newest commit index at each stage: reported by raft (`#known`), passed to the WAL
   * (`#written`), passed to the WAL in a write with fsync (`#syncing`), and durable (`#synced`).
   */
  #known: LogIndex = 0;
  #written: LogIndex = 0;
  #syncing: LogIndex = 0;
  #synced: LogIndex = 0;
  /** When `#known` last moved beyond `#syncing`. */
  #unsyncedSinceMs = 0;
  /** The commit indexes that must be written, and synced, without waiting for further entries. */
  #writeDue: LogIndex = 0;
  #syncDue: LogIndex = 0;
  /**
   * Whether a write of only the commit index is in flight. There is at most one, and everything
   * that becomes due meanwhile shares the next.
   */
  #isWriting = false;
  #completedWrites = 0;
  #isStopped = false;

  constructor(ports: CommitSaverPorts) {
    this.#ports = ports;
  }

  /** Whether a response waits for the WAL. */
  get isAwaited(): boolean {
    return this.#waiters.length > 0;
  }

  /** Whether a write of only the commit index, without entries, is in flight. */
  get isWriting(): boolean {
    return this.#isWriting;
  }

  /** Increases when a write completes, with or without entries, but never when one begins. */
  get completedWrites(): number {
    return this.#completedWrites;
  }

  /** To be called with each HardState from raft. */
  changed(state: HardState): void {
    if (this.#known <= this.#syncing) this.#unsyncedSinceMs = this.#ports.clock.monotonicMs();
    this.#unwritten = state;
    this.#known = state.commit;
  }

  /**
   * For a write that syncs: returns the HardState to include, and the index to pass to
   * {@link synced} afterwards.
   */
  takeForSync(): { readonly state: HardState | undefined; readonly commit: LogIndex } {
    this.#syncing = this.#known;
    return { state: this.#take(), commit: this.#known };
  }

  synced(commit: LogIndex): void {
    this.#completedWrites++;
    this.#synced = commit;
    this.#release(commit);
  }

  /**
   * Has a commit index that covers the applied entry `index` written in this turn, so that it
   * survives a kill of the process. With `done`, it is also synced, and `done` is called after the
   * fsync. If the WAL is stalled, `done` is called without it: a quorum has the entry, and a
   * timeout would report a change that took effect as failed.
   */
  require(index: LogIndex, done?: () => void): void {
    if (index <= this.#synced || this.#ports.isAlone()) return done?.();
    this.#writeDue = Math.max(this.#writeDue, index);
    if (done === undefined) return;
    this.#syncDue = Math.max(this.#syncDue, index);
    if (this.#ports.isWalStalled()) done();
    else this.#waiters.push({ index, done });
  }

  /**
   * Writes the commit index, so that it is no older after a kill than it would be in etcd. Also
   * syncs it if it has waited {@link SYNC_WAIT_MS} in vain for entries to share an fsync with.
   */
  tick(): void {
    const { clock, isAlone, backendIndex, isWalStalled } = this.#ports;
    if (isWalStalled()) this.#release(Infinity);
    this.#writeDue = Math.max(this.#writeDue, this.#known);
    const hasPaused = clock.monotonicMs() >= this.#unsyncedSinceMs + SYNC_WAIT_MS;
    if (hasPaused && this.#known > backendIndex() && !isAlone())
      this.#syncDue = Math.max(this.#syncDue, this.#known);
    this.writeDue();
  }

  /** Starts the write that is due, if any. To be called after the Readys of a turn are taken. */
  writeDue(): void {
    const mustSync = Math.min(this.#syncDue, this.#known) > this.#syncing;
    const mustWrite = Math.min(this.#writeDue, this.#known) > this.#written;
    if ((mustSync || mustWrite) && !this.#isWriting) this.#write(mustSync);
  }

  /** Writes the last commit index at a clean stop. Closing the WAL syncs it. */
  writeLast(): void {
    if (this.#unwritten !== undefined) this.#write(false);
  }

  /** Nothing is written after this, and no waiter is called. */
  stop(): void {
    this.#isStopped = true;
    this.#waiters.length = 0;
  }

  #release(upTo: LogIndex): void {
    if (this.#waiters.length === 0) return;
    const end = this.#waiters.findLastIndex(({ index }) => index <= upTo) + 1;
    for (const { done } of this.#waiters.splice(0, end)) done();
  }

  #take(): HardState | undefined {
    const state = this.#unwritten;
    this.#unwritten = undefined;
    this.#written = this.#known;
    return state;
  }

  #write(mustSync: boolean): void {
    const { log, fatal, hasRoom } = this.#ports;
    if (this.#isStopped || !hasRoom()) return;
    const commit = this.#known;
    if (mustSync) this.#syncing = commit;
    this.#isWriting = true;
    log.append({ ...encodeBatch([], this.#take()), mustSync }, (error) => {
      if (error !== undefined) return fatal(error);
      this.#isWriting = false;
      guarded(() => {
        if (mustSync) this.synced(commit);
        else this.#completedWrites++;
        this.writeDue();
      }, fatal);
    });
  }
}
