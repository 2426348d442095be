/** Assembles a member's `/metrics` page. */
import type { CallCounters, ServiceTable } from '../../grpc/index.ts';
import type { ClientRequests } from '../../member/api/client-requests.ts';
import type { GatedFeature } from '../../member/config/feature-gates.ts';
import type { Member } from '../../member/runtime/member.ts';
import { type DiskMeters, diskSeries, rollbackSizeSeries, scrubSeries } from './disk-series.ts';
import { goSeries } from './go-series.ts';
import { clientRequestSeries, grpcSeries } from './grpc-series.ts';
import { memorySeries } from './memory-series.ts';
import { MetricsPage } from './metrics-page.ts';
import { mvccSeries } from './mvcc-series.ts';
import { type PeerCounts, peerSeries } from './peer-series.ts';
import { processSeries, runtimeSeries } from './process-series.ts';
import type { SeriesGroup } from './series.ts';
import { featureSeries, hasLeaderSeries, serverSeries } from './server-series.ts';

export interface MetricsSources {
  readonly member: Member;
  readonly disk: DiskMeters;
  readonly calls: CallCounters;
  readonly requests: ClientRequests;
  readonly peers: PeerCounts;
  readonly features: readonly GatedFeature[];
  /** The methods that this member serves. */
  readonly table: ServiceTable;
  /** Series of other parts of the server. */
  readonly more?: readonly SeriesGroup[];
}

export function memberMetrics(sources: MetricsSources): MetricsPage {
  const { member, disk, calls, requests, peers, table } = sources;
  return new MetricsPage([
    serverSeries(member),
    { series: [featureSeries(sources.features), scrubSeries(member.tasks.scrub.passes)] },
    { series: [rollbackSizeSeries(member.tasks.rollbackSize)] },
    mvccSeries(member),
    memorySeries(member.memory, member),
    diskSeries(disk),
    peerSeries(member, peers),
    grpcSeries(table, calls),
    clientRequestSeries(requests),
    processSeries(),
    runtimeSeries(),
    goSeries(),
    ...(sources.more ?? []),
  ]);
}

/** The metrics served during startup, before the data directory is open. */
export function startingMetrics(): MetricsPage {
  return new MetricsPage([
    { series: [hasLeaderSeries(() => false)] },
    processSeries(),
    runtimeSeries(),
  ]);
}
