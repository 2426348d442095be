/**
 * Moves metrics from connection threads to the main thread. Each thread counts in its own meters,
 * without synchronization. Before a scrape the main thread collects the deltas, and adds them to
 * its own.
 */
import type { CallCounters, CallCounts } from '../../grpc/index.ts';
import type { ClientRequests } from '../../member/api/client-requests.ts';
import type { RangeCounts } from '../../member/meters/apply-meters.ts';
import type { DurationCounts } from '../../member/meters/durations.ts';
import type { MemberMeters } from '../../member/meters/member-meters.ts';
import type { SlowCall } from '../../member/meters/slow-calls.ts';

/** The meters that every thread, the main thread included, has an instance of. */
export interface CallMeters {
  readonly counters: CallCounters;
  readonly requests: ClientRequests;
  readonly meters: Pick<MemberMeters, 'ranges' | 'requests'>;
}

/** A thread's deltas since its previous report. */
export interface ThreadCounts {
  readonly calls: CallCounts;
  /** Unary calls by `client-api-version`, for `etcd_server_client_requests_total`. */
  readonly versions: ReadonlyMap<string, number>;
  readonly ranges: RangeCounts;
  readonly durations: DurationCounts;
  readonly slow: readonly SlowCall[];
}

/** On a connection thread: returns the deltas, and resets the meters. */
export function takeCounts({ counters, requests, meters }: CallMeters): ThreadCounts {
  const versions = new Map(requests.counts.unary);
  requests.counts.unary.clear();
  const durations = meters.requests.byType.take();
  const slow = meters.requests.slow.take();
  return { calls: counters.take(), versions, ranges: meters.ranges.take(), durations, slow };
}

/** On the main thread: adds a thread's deltas to the meters. */
export function addCounts({ counters, requests, meters }: CallMeters, counts: ThreadCounts): void {
  counters.add(counts.calls);
  for (const [version, calls] of counts.versions) requests.add('unary', version, calls);
  meters.ranges.add(counts.ranges);
  meters.requests.byType.add(counts.durations);
  meters.requests.slow.add(counts.slow);
}
