/** The series of the v2 store, `etcd_debugging_store_*`, for a member that serves the v2 API. */

import { counter, gauge, type Sample, type Series } from '../../../server/metrics-page/series.ts';
import type { Replica, TreeCounters } from '../../../v2/index.ts';

/**
 * `replica` returns undefined while the v2 API is not served; no series is shown then. The counters
 * start from zero when a snapshot replaces the replica.
 */
export function v2Series(replica: () => Replica | undefined): Series[] {
  const byAction = (requests: (counters: TreeCounters) => Record<string, number>): Sample[] => {
    const counters = replica()?.counters;
    return Object.entries(counters === undefined ? {} : requests(counters))
      .filter(([, value]) => value > 0)
      .map(([action, value]) => ({ labels: { action }, value }));
  };
  return [
    {
      type: 'counter',
      name: 'etcd_debugging_store_reads_total',
      help: 'Total number of reads action by (get/getRecursive), local to this member.',
      read: () => byAction(reads),
    },
    {
      type: 'counter',
      name: 'etcd_debugging_store_writes_total',
      help: 'Total number of writes (e.g. set/compareAndDelete) seen by this member.',
      read: () => byAction(writes),
    },
    counter(
      'etcd_debugging_store_expires_total',
      'Total number of expired keys.',
      () => replica()?.counters.expired,
    ),
    counter(
      'etcd_debugging_store_watch_requests_total',
      'Total number of incoming watch requests (new or reestablished).',
      () => replica()?.counters.watchRequests,
    ),
    gauge(
      'etcd_debugging_store_watchers',
      'Count of currently active watchers.',
      () => replica()?.watchers,
    ),
  ];
}

function reads({ gets, recursiveGets }: TreeCounters): Record<string, number> {
  return { get: total(gets) - recursiveGets, getRecursive: recursiveGets };
}

function writes(counters: TreeCounters): Record<string, number> {
  return {
    compareAndDelete: total(counters.comparedDeletes),
    compareAndSwap: total(counters.swaps),
    create: total(counters.creates),
    delete: total(counters.deletes),
    set: total(counters.sets),
    update: total(counters.updates),
  };
}

/** As in etcd, failed requests are counted, too. */
function total({ good, failed }: TreeCounters['gets']): number {
  return good + failed;
}
