/**
 * Fair scheduling of one connection thread's calls on the main thread. A request can cost far more
 * to serve than to send, so one batch could otherwise block raft and all other clients.
 *
 * Calls run on arrival until they have used `READ_TURN_MS_MAX` of an event loop turn. The rest are
 * queued per connection and served round robin, with the same budget in each following turn.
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
  /** Each connection's queue, in round-robin order. `next` is the index of its first unrun task. */
  readonly #queues = new Map<string, { readonly tasks: (() => void)[]; next: number }>();
  #isInTurn = false;

  constructor({ clock, scheduler }: FairTurnPorts) {
    this.#clock = clock;
    this.#scheduler = scheduler;
    this.#turn = new ReadTurn(clock);
  }

  /**
   * Whether a call may run now; if not, the caller must pass it to {@link wait}. Always false while
   * any call is queued, so that new calls cannot overtake queued ones.
   */
  hasTime(): boolean {
    if (!this.#isInTurn) this.#beginTurn();
    return this.#queues.size === 0 && !this.#turn.isOver();
  }

  /**
   * Queues `task`. Call only after {@link hasTime} returned false: `hasTime` schedules the callback
   * that runs the queued tasks.
   */
  wait(connection: string, task: () => void): void {
    const queue = this.#queues.get(connection) ?? { tasks: [], next: 0 };
    queue.tasks.push(task);
    this.#queues.set(connection, queue);
  }

  #beginTurn(): void {
    this.#isInTurn = true;
    this.#turn.begin();
    this.#scheduler.defer(this.#endTurn);
  }

  /** Runs queued calls for `READ_TURN_MS_MAX`. Schedules itself again unless none was queued. */
  readonly #endTurn = (): void => {
    this.#isInTurn = false;
    if (this.#queues.size === 0) return;
    this.#beginTurn();
    // Queued calls are likely to be expensive, so the clock is read after every one.
    const untilMs = this.#clock.monotonicMs() + READ_TURN_MS_MAX;
    for (const [connection, queue] of this.#queues) {
      queue.tasks[queue.next++]?.();
      // Compact only once half of the tasks have run, which keeps dequeuing amortized O(1).
      if (2 * queue.next >= queue.tasks.length)
        queue.next -= queue.tasks.splice(0, queue.next).length;
      // Re-inserting moves the connection to the back of the Map, where this loop reaches it again.
      this.#queues.delete(connection);
      if (queue.tasks.length > 0) this.#queues.set(connection, queue);
      if (this.#clock.monotonicMs() >= untilMs) return;
    }
  };
}
