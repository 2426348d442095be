/**
 * Bounds the time that one connection thread's calls take of a turn of the main thread: a request can
 * cost far more to serve than to send. Further calls are queued per connection and served round robin.
 */
import type { Clock } from '../../base/ports/clock.ts';
import type { Scheduler } from '../../base/ports/scheduler.ts';
import { READ_TURN_MS_MAX, ReadTurn } from '../../http2/index.ts';

export interface FairTurnPorts {
  readonly clock: Clock;
  readonly scheduler: Pick<Scheduler, 'defer'>;
}

export class FairTurns {
  readonly #scheduler: FairTurnPorts['scheduler'];
  readonly #clock: Clock;
  readonly #turn: ReadTurn;
  /** The queue of each connection, in round-robin order. */
  readonly #queues = new Map<string, { readonly tasks: (() => void)[]; next: number }>();
  #isInTurn = false;

  constructor({ clock, scheduler }: FairTurnPorts) {
    this.#clock = clock;
    this.#scheduler = scheduler;
    this.#turn = new ReadTurn(clock);
  }

  /** Whether one more call may be handled at once. If not, it has to {@link wait}. */
  hasTime(): boolean {
    if (!this.#isInTurn) this.#begin();
    return this.#queues.size === 0 && !this.#turn.isOver();
  }

  wait(connection: string, task: () => void): void {
    const queue = this.#queues.get(connection) ?? { tasks: [], next: 0 };
    queue.tasks.push(task);
    this.#queues.set(connection, queue);
  }

  #begin(): void {
    this.#isInTurn = true;
    this.#turn.begin();
    this.#scheduler.defer(this.#end);
  }

  readonly #end = (): void => {
    this.#isInTurn = false;
    if (this.#queues.size === 0) return;
    this.#begin();
    // Calls are queued because they are costly, so the clock is read after each, not after several.
    const untilMs = this.#clock.monotonicMs() + READ_TURN_MS_MAX;
    for (const [connection, queue] of this.#queues) {
      queue.tasks[queue.next++]?.();
      if (2 * queue.next >= queue.tasks.length)
        queue.next -= queue.tasks.splice(0, queue.next).length;
      this.#queues.delete(connection);
      if (queue.tasks.length > 0) this.#queues.set(connection, queue);
      if (this.#clock.monotonicMs() >= untilMs) return;
    }
  };
}
