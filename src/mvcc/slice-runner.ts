/**
 * Schedules the store's long-running jobs, other than apply. A job runs in slices (short, bounded
 * units of work), and only a few slices run per event loop turn. If every job ran a slice in every
 * turn, turns would grow with the number of jobs and delay writes, which need several turns each.
 */
import { SLICE_BYTES_MAX } from './slice-size.ts';

/**
 * Maximum slices per event loop turn. Together they take a few milliseconds, about the time budget
 * for one connection's requests.
 */
export const TURN_SLICES_MAX = 4;
/**
 * Slices that a read runs before it goes to the back of the queue. Most ranges complete within
 * them, so that few are half read at a time, and their pages are garbage-collected in the young
 * generation.
 */
export const QUANTUM_SLICES = 16;
/**
 * With this many reads queued, {@link SliceRunner.isLong} is true. A new range that has already
 * buffered a lot then discards its rows and restarts later, rather than hold them while it waits.
 */
export const LONG_QUEUE_RANGES = 32;

/** What a long read may collect for each short call since its last slice. */
export const SHORT_SLICE_BYTES: number = 128 * 1024;
/** By this factor, slices grow again without short calls. */
const SLICE_GROWTH = 1.25;

export class SliceRunner {
  /** Writes and reads of single keys so far. */
  shortCalls = 0;
  readonly #nextTurn: () => Promise<void>;
  /** The member's background jobs, such as a compaction. Reads must not starve them. */
  readonly #background: (() => void)[] = [];
  /**
   * Reads that have not used up their `QUANTUM_SLICES`. They run before the reads in `#waiting`.
   */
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

  /**
   * Returns the function that gives the size of one read's next slice. A short call needs several
   * turns, each of which waits for a slice. Many calls make turns long anyway, and must not starve the read.
   */
  sizer(): () => number {
    let [seen, bytes] = [this.shortCalls, SLICE_BYTES_MAX];
    return () => {
      const calls = this.shortCalls - seen;
      seen = this.shortCalls;
      bytes = Math.min(
        SLICE_BYTES_MAX,
        calls > 0 ? calls * SHORT_SLICE_BYTES : SLICE_GROWTH * bytes,
      );
      return bytes;
    };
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
