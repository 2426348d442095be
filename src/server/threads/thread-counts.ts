/** The counts of a connection thread, which the main thread adds to its own before a scrape. */
import type { CallCounters, CallCounts } from '../../grpc/index.ts';
import type { ClientRequests } from '../api/client-requests.ts';
import type { RangeCounts } from '../meters/apply-meters.ts';
import type { DurationCounts } from '../meters/durations.ts';
import type { MemberMeters } from '../meters/member-meters.ts';

/** The meters of which each thread has its own. */
export interface CallMeters {
  readonly counters: CallCounters;
  readonly requests: ClientRequests;
  readonly meters: Pick<MemberMeters, 'ranges' | 'requests'>;
}

/** All that was counted since the last time. */
export interface ThreadCounts {
  readonly calls: CallCounts;
  readonly versions: ReadonlyMap<string, number>;
  readonly ranges: RangeCounts;
  readonly durations: DurationCounts;
}

export function takeCounts({ counters, requests, meters }: CallMeters): ThreadCounts {
  const versions = new Map(requests.counts.unary);
  requests.counts.unary.clear();
  const durations = meters.requests.byType.take();
  return { calls: counters.take(), versions, ranges: meters.ranges.take(), durations };
}

export function addCounts({ counters, requests, meters }: CallMeters, counts: ThreadCounts): void {
  counters.add(counts.calls);
  for (const [version, calls] of counts.versions) requests.add('unary', version, calls);
  meters.ranges.add(counts.ranges);
  meters.requests.byType.add(counts.durations);
}
