/**
 * Bounds the long work that the store does in one turn, apart from apply. If each job ran a slice in
 * every turn, a turn would grow with their number, and a write needs several turns.
 */

/** Slices per turn: a few milliseconds, about the time that one connection's requests get. */
export const TURN_SLICES_MAX = 4;
/**
 * Slices that a read runs before it goes to the back of the queue. Most ranges complete within
 * them, so that few are half read at a time, and their pages are garbage-collected in the young
 * generation.
 */
export const QUANTUM_SLICES = 16;
/** The number of waiting reads at which the queue {@link SliceRunner.isLong | is long}. */
export const LONG_QUEUE_RANGES = 32;

export class SliceRunner {
  readonly #nextTurn: () => Promise<void>;
  /** The member's background jobs, such as a compaction. Reads must not starve them. */
  readonly #background: (() => void)[] = [];
  /** Reads within their quantum; they precede `#waiting`. */
  readonly #running: (() => void)[] = [];
  readonly #waiting: (() => void)[] = [];

  constructor(nextTurn: () => Promise<void>) {
    this.#nextTurn = nextTurn;
  }

  get isLong(): boolean {
    return this.#waiting.length >= LONG_QUEUE_RANGES;
  }

  /** A background job awaits this before each slice. Resolves in a later turn. */
  readonly yieldTurn = (): Promise<void> => this.#wait(this.#background);

  /** Returns the function that one client's read awaits before each slice. */
  join(): () => Promise<void> {
    let slices = 0;
    return () => this.#wait(slices++ % QUANTUM_SLICES === 0 ? this.#waiting : this.#running);
  }

  get #length(): number {
    return this.#background.length + this.#running.length + this.#waiting.length;
  }

  #wait(queue: (() => void)[]): Promise<void> {
    return new Promise((resolve) => {
      queue.push(resolve);
      if (this.#length === 1) void this.#serve();
    });
  }

  /**
   * Background jobs and reads alternate. Either kind gets the slices that the other does not use.
   */
  async #serve(): Promise<void> {
    while (this.#length > 0) {
      await this.#nextTurn();
      for (let slice = 0; slice < TURN_SLICES_MAX; slice++) {
        const background = slice % 2 === 0 ? this.#background.shift() : undefined;
        (
          background ??
          this.#running.shift() ??
          this.#waiting.shift() ??
          this.#background.shift()
        )?.();
      }
    }
  }
}
