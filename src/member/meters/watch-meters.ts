/**
 * Measures watch delivery. One commit can produce thousands of responses, so they are timed
 * together, with two clock reads, and each is recorded with the average.
 */
import { Histogram } from '../../base/histogram.ts';
import type { Clock } from '../../base/ports/clock.ts';
import type { DeliveryObserver } from '../../mvcc/index.ts';
import { LATENCY_BOUNDS_S } from './request-meters.ts';

export class WatchMeters implements DeliveryObserver {
  /** Time to send a response with events, including any backpressure that it causes. */
  readonly responsesS = new Histogram(LATENCY_BOUNDS_S);
  /** Send time per event, excluding backpressure. */
  readonly eventsS = new Histogram(LATENCY_BOUNDS_S);
  /** Time to respond to a watch create or cancel request. */
  readonly controlResponsesS = new Histogram(LATENCY_BOUNDS_S);
  /** Time to send progress notifications to a stream's watchers. */
  readonly progressS = new Histogram(LATENCY_BOUNDS_S);
  readonly #clock: Clock;
  #startMs = 0;
  /**
   * Responses in this batch that caused backpressure. They are recorded when their stream drains.
   */
  #blockedResponses = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  began(): void {
    this.#startMs = this.#clock.monotonicMs();
    this.#blockedResponses = 0;
  }

  ended(responses: number, events: number): void {
    if (responses === 0) return;
    const tookS = (this.#clock.monotonicMs() - this.#startMs) / 1000;
    this.responsesS.observe(tookS / responses, responses - this.#blockedResponses);
    this.eventsS.observe(tookS / events, responses);
  }

  /**
   * Call when a response causes backpressure. Call the returned function when the stream drains.
   */
  filled(): () => void {
    const startMs = this.#clock.monotonicMs();
    this.#blockedResponses++;
    return () => this.responsesS.observe((this.#clock.monotonicMs() - startMs) / 1000);
  }

  /** Runs `work` and records its duration in `histogram`, unless it returns false. */
  measured<T>(histogram: Histogram, work: () => T): T {
    const startMs = this.#clock.monotonicMs();
    const result = work();
    if (result !== false) histogram.observe((this.#clock.monotonicMs() - startMs) / 1000);
    return result;
  }
}
