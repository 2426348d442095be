/**
 * Bounds the long work that the store does in one turn, apart from apply. If each job ran a slice in
 * every turn, a turn would grow with their number, and a write needs several turns.
 */

/** Slices of one turn: a few milliseconds, about the time that one connection's requests get. */
export const TURN_SLICES_MAX = 4;
/**
 * Slices that a read runs before it goes to the back of the queue. Most ranges complete within them,
 * so that few are half read at a time, and their pages are collected while they are young.
 */
export const QUANTUM_SLICES = 16;
/** Waiting reads from which on the queue {@link SliceRunner.isLong | is long}. */
export const LONG_QUEUE_RANGES = 32;

export class SliceRunner {
  readonly #nextTurn: () => Promise<void>;
  /** The member's own jobs, such as a compaction. No number of reads may starve them. */
  readonly #own: (() => void)[] = [];
  /** Reads within their quantum; they precede `#waiting`. */
  readonly #running: (() => void)[] = [];
  readonly #waiting: (() => void)[] = [];

  constructor(nextTurn: () => Promise<void>) {
    this.#nextTurn = nextTurn;
  }

  get isLong(): boolean {
    return this.#waiting.length >= LONG_QUEUE_RANGES;
  }

  /** Awaited by one of the member's own jobs before each slice; resolves in a later turn. */
  readonly yieldTurn = (): Promise<void> => this.#wait(this.#own);

  /** Returns the function that one client's read awaits before each slice. */
  join(): () => Promise<void> {
    let slices = 0;
    return () => this.#wait(slices++ % QUANTUM_SLICES === 0 ? this.#waiting : this.#running);
  }

  get #length(): number {
    return this.#own.length + this.#running.length + this.#waiting.length;
  }

  #wait(queue: (() => void)[]): Promise<void> {
    return new Promise((resolve) => {
      queue.push(resolve);
      if (this.#length === 1) void this.#serve();
    });
  }

  /** Own jobs and reads alternate. Either kind gets the slices that the other does not use. */
  async #serve(): Promise<void> {
    while (this.#length > 0) {
      await this.#nextTurn();
      for (let slice = 0; slice < TURN_SLICES_MAX; slice++) {
        const own = slice % 2 === 0 ? this.#own.shift() : undefined;
        (own ?? this.#running.shift() ?? this.#waiting.shift() ?? this.#own.shift())?.();
      }
    }
  }
}
