/**
 * Posts batches to the other thread in order. A long message takes several event loop
 * turns, and later batches wait for it.
 */
import type { Chunks } from '../../base/chunks.ts';
import type { Scheduler } from '../../base/ports/scheduler.ts';

/** Bytes of a long message that are copied or posted per generator step. A step may exceed this by one chunk. */
export const STEP_BYTES: number = 1024 * 1024;
/**
 * Maximum copy steps per event loop turn. They copy twice as much as range requests can read in a
 * turn, so that responses do not pile up.
 */
export const TURN_STEPS_MAX = 8;

/** One side of the channel between two threads. */
export interface RelayPort {
  readonly scheduler: Pick<Scheduler, 'defer'>;
  /**
   * Takes ownership of the buffers of the batch and of its attached `chunks`. Batches arrive whole and
   * in order, in a later turn.
   */
  readonly post: (batch: Uint8Array, chunks?: Chunks) => void;
}

/** The arguments of one `post`. */
export type Posting = Parameters<RelayPort['post']>;
/** Yields after each step, with what that step has made ready to post, if anything. */
export type PostingSteps = Generator<Posting | undefined, Posting, undefined>;

export class BatchQueue {
  readonly #port: RelayPort;
  /** The batches not posted yet, oldest first. `#serve` is scheduled whenever there are any. */
  readonly #waiting: (Posting | PostingSteps)[] = [];

  constructor(port: RelayPort) {
    this.#port = port;
  }

  /** Queues a complete batch, or the steps of a long message. */
  add(batch: Posting | PostingSteps): void {
    if (this.#waiting.length === 0) {
      if (Array.isArray(batch)) return this.#port.post(...batch);
      this.#port.scheduler.defer(this.#serve);
    }
    this.#waiting.push(batch);
  }

  readonly #serve = (): void => {
    let steps = 0;
    for (let first = this.#waiting[0]; first !== undefined; first = this.#waiting[0]) {
      if (Array.isArray(first)) {
        this.#waiting.shift();
        this.#port.post(...first);
      } else if (steps++ < TURN_STEPS_MAX) {
        const { done, value } = first.next();
        if (done === true) this.#waiting.shift();
        if (value !== undefined) this.#port.post(...value);
      } else return this.#port.scheduler.defer(this.#serve);
    }
  };
}
