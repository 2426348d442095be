/**
 * Bounds the time that the calls of one thread take of a turn of the core: what clients ask for may cost
 * far more than to ask. Calls beyond that wait, and their connections take turns.
 */
import type { Clock } from '../../base/ports/clock.ts';
import type { Scheduler } from '../../base/ports/scheduler.ts';
import { ReadTurn } from '../../http2/index.ts';

export interface FairTurnPorts {
  readonly clock: Clock;
  readonly scheduler: Pick<Scheduler, 'defer'>;
}

export class FairTurns {
  readonly #scheduler: FairTurnPorts['scheduler'];
  readonly #turn: ReadTurn;
  /** By connection, the one that is next first. */
  readonly #lines = new Map<string, { readonly tasks: (() => void)[]; next: number }>();
  #isInTurn = false;

  constructor({ clock, scheduler }: FairTurnPorts) {
    this.#scheduler = scheduler;
    this.#turn = new ReadTurn(clock);
  }

  /** Whether one more call may be handled at once. If not, it has to {@link wait}. */
  hasTime(): boolean {
    if (!this.#isInTurn) this.#begin();
    return this.#lines.size === 0 && !this.#turn.isOver();
  }

  wait(peer: string, task: () => void): void {
    const line = this.#lines.get(peer) ?? { tasks: [], next: 0 };
    line.tasks.push(task);
    this.#lines.set(peer, line);
  }

  #begin(): void {
    this.#isInTurn = true;
    this.#turn.begin();
    this.#scheduler.defer(this.#end);
  }

  readonly #end = (): void => {
    this.#isInTurn = false;
    if (this.#lines.size === 0) return;
    this.#begin();
    for (const [peer, line] of this.#lines) {
      line.tasks[line.next++]?.();
      if (2 * line.next >= line.tasks.length) line.next -= line.tasks.splice(0, line.next).length;
      this.#lines.delete(peer);
      if (line.tasks.length > 0) this.#lines.set(peer, line);
      if (this.#turn.isOver()) return;
    }
  };
}
