/** Runs the watch hub's catch-up passes for unsynced watchers, each in its own event loop turn. */
import type { WatchHub } from '../../../mvcc/index.ts';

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

  stop(): void {
    this.#isStopped = true;
  }
}
