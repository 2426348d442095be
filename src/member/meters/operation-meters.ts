/** Tracks the duration and the in-flight count of long-running operations. */
import { Histogram } from '../../base/histogram.ts';
import type { Clock } from '../../base/ports/clock.ts';

export class OperationMeters {
  /** The number of operations in flight. */
  running = 0;
  /** How long the operations that succeeded took. */
  readonly seconds: Histogram;
  readonly #clock: Clock;

  constructor(boundsS: readonly number[], clock: Clock) {
    this.seconds = new Histogram(boundsS);
    this.#clock = clock;
  }

  /** Runs `operation` and records how long it takes. */
  async measured<T>(operation: () => Promise<T>): Promise<T> {
    const startMs = this.#clock.monotonicMs();
    this.running++;
    try {
      const result = await operation();
      this.seconds.observe((this.#clock.monotonicMs() - startMs) / 1000);
      return result;
    } finally {
      this.running--;
    }
  }
}
