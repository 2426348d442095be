/**
 * Measures requests as clients see them: from when a request came until its outcome was there, with
 * all waiting for other members and for the disk. {@link ApplyMeters} has the part of it in which an
 * entry is applied.
 */
import { exponentialBounds } from '../../base/histogram.ts';
import type { RequestKind } from '../apply/requests.ts';
import { Durations } from './durations.ts';
import type { LabelledHistogram } from './labelled-histogram.ts';

/** Buckets for what may take as long as other members do: 1 ms to 8 s. */
export const LATENCY_BOUNDS_S: readonly number[] = exponentialBounds(0.001, 2, 14);

/** Requests of the log, and the two that only read. */
export type MeasuredRequest = RequestKind | 'range' | 'readonlyTxn';

export class RequestMeters {
  readonly byType = new Durations(LATENCY_BOUNDS_S);

  /**
   * As in etcd, a request that goes through the log succeeds when raft takes it, whatever its outcome
   * is.
   */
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
