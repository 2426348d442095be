/**
 * Runs the watch hub's catch-up passes for unsynced watchers, each in its own event loop turn, and
 * keeps apply from outrunning them (WATCH-I15). etcd's passes hold the lock that writes need.
 */
import type { Scheduler, Timer } from '../../../base/ports/scheduler.ts';
import type { HistorySize, WatchHub } from '../../../mvcc/index.ts';

/** During a pass, apply may add this share of the history that the previous pass has covered. */
const APPLY_SHARE = 1 / 2;
/** A pass for thousands of watchers covers very little, which must not stop all other writes. */
const APPLY_BYTES_MIN = 32 * 1024;
/** Apply gets a further share after this time, since a pass may be waiting for a hung disk. */
const APPLY_PAUSE_MS_MAX = 200;

export interface WatchCatchUpPorts {
  readonly hub: WatchHub;
  /** The history that the current state has written so far. */
  readonly written: () => HistorySize;
  readonly scheduler: Scheduler;
  readonly resumeApply: () => void;
  readonly fatal: (error: unknown) => void;
}

export class WatchCatchUp {
  readonly #ports: WatchCatchUpPorts;
  #state: 'idle' | 'running' | 'stopped' = 'idle';
  /** What the latest pass that left watchers unsynced has covered. */
  #covered: HistorySize | undefined;
  /** Apply pauses once the history exceeds both sizes. */
  #limit: (HistorySize & { readonly timer: Timer }) | undefined;

  constructor(ports: WatchCatchUpPorts) {
    this.#ports = ports;
  }

  /** No pass runs for a client that does not read, so such a client never pauses apply. */
  get pausesApply(): boolean {
    if (this.#limit === undefined) return false;
    const { revisions, bytes } = this.#ports.written();
    return revisions > this.#limit.revisions && bytes > this.#limit.bytes;
  }

  /** Schedules a pass if one is needed. Call it after applying an entry or adding a watcher. */
  kick(): void {
    if (this.#state !== 'idle' || !this.#ports.hub.needsCatchUp) return;
    this.#state = 'running';
    this.#runPasses().catch((error: unknown) => {
      if (this.#state !== 'stopped') this.#ports.fatal(error);
    });
  }

  stop(): void {
    this.#state = 'stopped';
    this.#limit?.timer.cancel();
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

  #limitApply(covered: HistorySize | undefined): void {
    const { written, scheduler, resumeApply } = this.#ports;
    if (this.pausesApply) resumeApply();
    this.#limit?.timer.cancel();
    const { revisions, bytes } = written();
    this.#limit = covered && {
      revisions: revisions + APPLY_SHARE * covered.revisions,
      bytes: bytes + Math.max(APPLY_BYTES_MIN, APPLY_SHARE * covered.bytes),
      timer: scheduler.after(APPLY_PAUSE_MS_MAX, () => this.#limitApply(covered)),
    };
  }
}
