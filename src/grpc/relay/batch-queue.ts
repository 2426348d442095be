/**
 * Posts batches to the other thread in order. A large batch is filled over several event loop
 * turns, and later batches wait for it.
 */
import type { Scheduler } from '../../base/ports/scheduler.ts';
import type { Steps } from '../../base/steps.ts';

/** Bytes copied into a large batch per generator step. A step may exceed this by one chunk. */
export const STEP_BYTES: number = 1024 * 1024;
/**
 * Maximum copy steps per event loop turn. They copy twice as much as range requests can read in a
 * turn, so that responses do not pile up.
 */
export const TURN_STEPS_MAX = 8;

/** One side of the channel between two threads. */
export interface RelayPort {
  readonly scheduler: Pick<Scheduler, 'defer'>;
  /** Takes ownership of the batch's buffer. Batches arrive whole and in order, in a later turn. */
  readonly post: (batch: Uint8Array) => void;
}

export class BatchQueue {
  readonly #port: RelayPort;
  /** The batches not posted yet, oldest first. `#serve` is scheduled whenever there are any. */
  readonly #waiting: (Uint8Array | Steps<Uint8Array>)[] = [];

  constructor(port: RelayPort) {
    this.#port = port;
  }

  /** Queues a complete batch, or a generator that fills a batch incrementally and returns it. */
  add(batch: Uint8Array | Steps<Uint8Array>): void {
    if (this.#waiting.length === 0) {
      if (batch instanceof Uint8Array) return this.#port.post(batch);
      this.#port.scheduler.defer(this.#serve);
    }
    this.#waiting.push(batch);
  }

  readonly #serve = (): void => {
    let steps = 0;
    for (let first = this.#waiting[0]; first !== undefined; first = this.#waiting[0]) {
      if (first instanceof Uint8Array) {
        this.#waiting.shift();
        this.#port.post(first);
      } else if (steps++ < TURN_STEPS_MAX) {
        this.#waiting[0] = first.next().value ?? first;
      } else return this.#port.scheduler.defer(this.#serve);
    }
  };
}
