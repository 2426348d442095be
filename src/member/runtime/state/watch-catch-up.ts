/**
 * Runs the watch hub's catch-up passes for unsynced watchers, each in its own event loop turn, and
 * keeps apply from outrunning them (WATCH-I15). etcd gets the same effect from a lock, which its
 * passes hold and its writes need.
 */
import type { LogIndex } from '../../../base/ids.ts';
import type { Scheduler, Timer } from '../../../base/ports/scheduler.ts';
import type { HistorySize, WatchHub } from '../../../mvcc/index.ts';
import type { Raft } from '../../../raft/index.ts';

/** During a pass, apply may add this share of the history that the previous pass has covered. */
const APPLY_SHARE = 1 / 2;
/**
 * During a pass, apply may always write this many bytes to the keys of unsynced watchers. A pass
 * for thousands of watchers covers very little history, so a share of it would all but stop writes.
 */
const WATCHED_BYTES_MIN = 32 * 1024;
/**
 * The same minimum for writes to all keys. It is larger because a pass only has to read a change
 * that no unsynced watcher wants, however many watchers there are.
 */
const UNWATCHED_MIN: HistorySize = { revisions: 1024, bytes: 2 * 1024 * 1024 };
/**
 * After this time, a paused apply may add the minimums above again. It gets no further
 * {@link APPLY_SHARE}, with which it would outrun a slow pass.
 */
const APPLY_PAUSE_MS_MAX = 200;
/** A pass that takes this long may be waiting for a hung disk, so apply gets further shares. */
const HUNG_PASS_MS = 2000;
/**
 * While passes cover less than {@link WATCHED_BYTES_MIN}, all committed entries are applied this
 * long after a pause began. Pauses do not slow the clients of other members, so they would add up
 * until this member's calls time out, and the watchers would still gain no ground.
 */
const BACKLOG_MS_MAX = 2000;

/** What apply may add during one pass. */
interface Allowance {
  readonly start: HistorySize;
  readonly covered: HistorySize;
  readonly share: number;
  readonly timer: Timer;
  /** The bytes written by entries that changed a key of an unsynced watcher. */
  watchedBytes: number;
  /** The counters after the previous entry. */
  seen: { readonly bytes: number; readonly missedChanges: number };
}

export interface WatchCatchUpPorts {
  readonly hub: WatchHub;
  readonly raft: Pick<Raft, 'appliedIndex' | 'commitIndex'>;
  /** The history that the current state has written so far. */
  readonly written: () => HistorySize;
  readonly scheduler: Scheduler;
  readonly resumeApply: () => void;
  readonly fatal: (error: unknown) => void;
}

export class WatchCatchUp {
  readonly #ports: WatchCatchUpPorts;
  #state: 'idle' | 'running' | 'stopped' = 'idle';
  /** How much history was covered by the latest pass that left watchers unsynced. */
  #covered: HistorySize | undefined;
  #allowance: Allowance | undefined;
  #backlogTimer: Timer | undefined;
  /** Apply does not pause before this index. */
  #dueIndex: LogIndex = 0;

  constructor(ports: WatchCatchUpPorts) {
    this.#ports = ports;
  }

  /** No pass runs for a client that does not read, so such a client never pauses apply. */
  get pausesApply(): boolean {
    if (this.#allowance === undefined || this.#ports.raft.appliedIndex < this.#dueIndex)
      return false;
    const { start, covered, share, watchedBytes } = this.#allowance;
    const written = this.#ports.written();
    const [revisions, bytes] = [written.revisions - start.revisions, written.bytes - start.bytes];
    if (revisions <= share * covered.revisions || bytes <= share * covered.bytes) return false;
    return (
      watchedBytes > WATCHED_BYTES_MIN ||
      revisions > UNWATCHED_MIN.revisions ||
      bytes > UNWATCHED_MIN.bytes
    );
  }

  /** Schedules a pass if one is needed. Call it after applying an entry or adding a watcher. */
  kick(): void {
    if (this.#allowance !== undefined) this.#charge(this.#allowance);
    if (this.#state !== 'idle' || !this.#ports.hub.needsCatchUp) return;
    this.#state = 'running';
    this.#runPasses().catch((error: unknown) => {
      if (this.#state !== 'stopped') this.#ports.fatal(error);
    });
  }

  stop(): void {
    this.#state = 'stopped';
    this.#allowance?.timer.cancel();
    this.#allowance = undefined;
    this.#backlogTimer?.cancel();
  }

  async #runPasses(): Promise<void> {
    const { hub } = this.#ports;
    const isRunning = (): boolean => this.#state === 'running';
    while (isRunning() && hub.needsCatchUp) {
      this.#limitApply(this.#covered);
      await hub.yieldTurn();
      if (isRunning()) this.#covered = (await hub.catchUp()) ?? this.#covered;
    }
    if (!isRunning()) return;
    this.#state = 'idle';
    if (!hub.hasUnsynced) this.#covered = undefined;
    this.#limitApply(undefined);
  }

  #charge(allowance: Allowance): void {
    const { hub, raft, written, scheduler, resumeApply } = this.#ports;
    const seen = { bytes: written().bytes, missedChanges: hub.missedChanges };
    if (seen.missedChanges > allowance.seen.missedChanges)
      allowance.watchedBytes += seen.bytes - allowance.seen.bytes;
    allowance.seen = seen;
    const gainsGround = allowance.covered.bytes >= WATCHED_BYTES_MIN;
    if (gainsGround || this.#backlogTimer !== undefined || !this.pausesApply) return;
    this.#backlogTimer = scheduler.after(BACKLOG_MS_MAX, () => {
      this.#backlogTimer = undefined;
      this.#dueIndex = raft.commitIndex;
      resumeApply();
    });
  }

  #limitApply(covered: HistorySize | undefined, passMs = 0): void {
    const { hub, written, scheduler, resumeApply } = this.#ports;
    if (this.pausesApply) resumeApply();
    this.#allowance?.timer.cancel();
    const start = written();
    this.#allowance = covered && {
      start,
      covered,
      share: passMs === 0 || passMs >= HUNG_PASS_MS ? APPLY_SHARE : 0,
      timer: scheduler.after(APPLY_PAUSE_MS_MAX, () =>
        this.#limitApply(covered, passMs + APPLY_PAUSE_MS_MAX),
      ),
      watchedBytes: 0,
      seen: { bytes: start.bytes, missedChanges: hub.missedChanges },
    };
  }
}
