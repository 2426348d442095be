/**
 * Bounds the work that all unfinished ranges together do in one turn. If each ran a slice in every
 * turn, a turn would grow with their number, and a write needs several turns.
 */
import type { StorePorts } from '../store-ports.ts';

/** Slices of one turn: a few milliseconds, about the time that one connection's requests get. */
export const TURN_SLICES_MAX = 4;

export class SliceQueue {
  readonly #ports: Pick<StorePorts, 'yieldTurn'>;
  readonly #waiting: (() => void)[] = [];

  constructor(ports: Pick<StorePorts, 'yieldTurn'>) {
    this.#ports = ports;
  }

  /** Resolves in a later turn, in which the caller may run one slice. First come, first served. */
  next(): Promise<void> {
    return new Promise((resolve) => {
      if (this.#waiting.push(resolve) === 1) void this.#serve();
    });
  }

  async #serve(): Promise<void> {
    while (this.#waiting.length > 0) {
      await this.#ports.yieldTurn();
      for (const resume of this.#waiting.splice(0, TURN_SLICES_MAX)) resume();
    }
  }
}
