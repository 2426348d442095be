/**
 * Measures request latency from arrival to result, including the waits for other members and the
 * disk. {@link ApplyMeters} measures only the apply step.
 */
import { exponentialBounds } from '../../base/histogram.ts';
import type { RequestKind } from '../apply/requests.ts';
import { Durations } from './durations.ts';
import type { LabelledHistogram } from './labelled-histogram.ts';
import { SlowCalls } from './slow-calls.ts';

/** Buckets for latencies that include network waits: 1 ms to 8 s. */
export const LATENCY_BOUNDS_S: readonly number[] = exponentialBounds(0.001, 2, 14);

/** The requests that go through raft, plus the two read-only kinds. */
export type MeasuredRequest = RequestKind | 'range' | 'readonlyTxn';

export class RequestMeters {
  readonly byType = new Durations(LATENCY_BOUNDS_S);
  readonly slow: SlowCalls = new SlowCalls();

  /** As in etcd, a proposal is counted as a success if raft accepts it, whatever its result. */
  ended(request: MeasuredRequest, isSuccess: boolean, durationMs: number): void {
    this.byType.observe(request, isSuccess, durationMs);
  }

  /** The histograms that are not empty. */
  durations(): LabelledHistogram[] {
    return this.byType.histograms((request, success) => ({
      success,
      type: request.charAt(0).toUpperCase() + request.slice(1),
    }));
  }
}
