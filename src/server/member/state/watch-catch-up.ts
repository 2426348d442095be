/**
 * Lets watchers that have fallen behind catch up. The hub reads history for them in passes; this
 * runs one pass after the other, each in a turn of its own.
 */
import type { WatchHub } from '../../../mvcc/index.ts';

export class WatchCatchUp {
  readonly #hub: WatchHub;
  readonly #fatal: (error: unknown) => void;
  #isPlanned = false;
  #isStopped = false;

  constructor(hub: WatchHub, fatal: (error: unknown) => void) {
    this.#hub = hub;
    this.#fatal = fatal;
  }

  /**
   * Plans a pass, if watchers wait for one. To be called when an entry was applied, or a watcher
   * came.
   */
  kick(): void {
    if (this.#isPlanned || this.#isStopped || !this.#hub.needsCatchUp) return;
    this.#isPlanned = true;
    this.#runPass().catch((error: unknown) => {
      if (!this.#isStopped) this.#fatal(error);
    });
  }

  async #runPass(): Promise<void> {
    await this.#hub.yieldTurn();
    this.#isPlanned = false;
    if (this.#isStopped) return;
    await this.#hub.catchUp();
    this.kick();
  }

  stop(): void {
    this.#isStopped = true;
  }
}
