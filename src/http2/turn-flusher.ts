import type { Scheduler } from '../base/ports/scheduler.ts';

export interface Flushable {
  flush(): void;
}

/** Flushes all connections with pending output in one task, at the end of the event loop turn. */
export class TurnFlusher {
  readonly #scheduler: Pick<Scheduler, 'defer'>;
  #waiting: Flushable[] = [];

  constructor(scheduler: Pick<Scheduler, 'defer'>) {
    this.#scheduler = scheduler;
  }

  /** Schedules one flush per call. A call made during a flush is deferred to the next turn. */
  add(flushable: Flushable): void {
    this.#waiting.push(flushable);
    if (this.#waiting.length === 1) this.#scheduler.defer(() => this.#flush());
  }

  #flush(): void {
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const flushable of waiting) flushable.flush();
  }
}
