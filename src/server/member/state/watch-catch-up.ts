/** Runs the watch hub's catch-up passes for unsynced watchers, each in its own event loop turn. */

import type { Scheduler } from '../../../base/ports/scheduler.ts';
import type { WatchHub } from '../../../mvcc/index.ts';

const POLL_MS = 50;

export class WatchCatchUp {
  readonly #hub: WatchHub;
  readonly #fatal: (error: unknown) => void;
  #isScheduled = false;
  #isStopped = false;

  constructor(hub: WatchHub, fatal: (error: unknown) => void) {
    this.#hub = hub;
    this.#fatal = fatal;
  }

  /** Schedules a pass if one is needed. Call it after applying an entry or adding a watcher. */
  kick(): void {
    if (this.#isScheduled || this.#isStopped || !this.#hub.needsCatchUp) return;
    this.#isScheduled = true;
    this.#runPass().catch((error: unknown) => {
      if (!this.#isStopped) this.#fatal(error);
    });
  }

  async #runPass(): Promise<void> {
    await this.#hub.yieldTurn();
    this.#isScheduled = false;
    if (this.#isStopped) return;
    await this.#hub.catchUp();
    this.kick();
  }

  /** Before a stop: resolves when no watcher is postponed (WATCH-I15), or after about `limitMs`. */
  async untilDelivered(scheduler: Scheduler, limitMs: number): Promise<void> {
    for (let ms = 0; ms < limitMs; ms += POLL_MS) {
      if (this.#isStopped || this.#hub.retainedRevision === Infinity) return;
      await new Promise<void>((resolve) => scheduler.after(POLL_MS, resolve));
    }
  }

  stop(): void {
    this.#isStopped = true;
  }
}
