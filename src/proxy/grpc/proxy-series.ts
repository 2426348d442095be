/** Metrics about the proxy itself, under the names that etcd's proxy gives them. */
import { counter, gauge, type SeriesGroup } from '../../server/metrics-page/series.ts';
import type { Proxy } from './proxy.ts';

export function proxySeries({ cache, cacheCounters, watches }: Proxy): SeriesGroup {
  return {
    series: [
      gauge(
        'etcd_grpc_proxy_cache_hits_total',
        'Total number of cache hits',
        () => cacheCounters.hits,
      ),
      gauge(
        'etcd_grpc_proxy_cache_keys_total',
        'Total number of keys/ranges cached',
        () => cache.size,
      ),
      gauge(
        'etcd_grpc_proxy_cache_misses_total',
        'Total number of cache misses',
        () => cacheCounters.misses,
      ),
      counter(
        'etcd_grpc_proxy_events_coalescing_total',
        'Total number of events coalescing',
        () => watches.sharedEvents,
      ),
      gauge(
        'etcd_grpc_proxy_watchers_coalescing_total',
        'Total number of current watchers coalescing',
        () => watches.sharedWatchers,
      ),
    ],
  };
}
