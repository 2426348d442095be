/**
 * Bounds the work that all unfinished ranges together do in one turn. If each ran a slice in every
 * turn, a turn would grow with their number, and a write needs several turns.
 */
import type { StorePorts } from '../store-ports.ts';

/** Slices of one turn: a few milliseconds, about the time that one connection's requests get. */
export const TURN_SLICES_MAX = 4;
/**
 * Slices that a range runs before it goes to the back of the queue. Most ranges complete within them,
 * so that few are half read at a time, and their pages are collected while they are young.
 */
export const QUANTUM_SLICES = 16;
/** Waiting ranges from which on the queue {@link SliceQueue.isLong | is long}. */
export const LONG_QUEUE_RANGES = 32;

export class SliceQueue {
  readonly #ports: Pick<StorePorts, 'yieldTurn'>;
  /** Ranges within their quantum; they precede `#waiting`. */
  readonly #running: (() => void)[] = [];
  readonly #waiting: (() => void)[] = [];

  constructor(ports: Pick<StorePorts, 'yieldTurn'>) {
    this.#ports = ports;
  }

  get isLong(): boolean {
    return this.#waiting.length >= LONG_QUEUE_RANGES;
  }

  /** Returns the function that one range awaits before each slice; it resolves in a later turn. */
  join(): () => Promise<void> {
    let slices = 0;
    return () =>
      new Promise((resolve) => {
        (slices++ % QUANTUM_SLICES === 0 ? this.#waiting : this.#running).push(resolve);
        if (this.#length === 1) void this.#serve();
      });
  }

  get #length(): number {
    return this.#running.length + this.#waiting.length;
  }

  async #serve(): Promise<void> {
    while (this.#length > 0) {
      await this.#ports.yieldTurn();
      for (let left = TURN_SLICES_MAX; left > 0; left--) {
        (this.#running.shift() ?? this.#waiting.shift())?.();
      }
    }
  }
}
