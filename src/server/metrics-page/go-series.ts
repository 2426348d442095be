/**
 * The `go_*` metrics that etcd dashboards query, filled from V8's heap and GC, and the process's
 * threads and stack. Names and help are those of Go's Prometheus client. docs/monitoring.md lists
 * the metrics that have no equivalent.
 */
import { availableParallelism } from 'node:os';
import { PerformanceObserver } from 'node:perf_hooks';
import { getHeapStatistics, type HeapInfo } from 'node:v8';
import { buildFacts } from '../platform/build-facts.ts';
import { heapGrowthPercent } from '../platform/memory/heap-growth.ts';
import type { ProcessFacts } from '../platform/process-facts.ts';
import { gauge, infoGauge, type Series, type SeriesGroup, type SummarySeries } from './series.ts';

/** The number of recent GC pauses used for the quantiles, as in Go. */
const PAUSES_KEPT = 256;
const QUANTILES = [0, 0.25, 0.5, 0.75, 1];

/** Records the main thread's GC pauses, starting at construction. */
class GcPauses {
  count = 0;
  sumS = 0;
  /** Unix time at which the last pause ended; 0 before the first, as in Go. */
  lastS = 0;
  readonly #recent: number[] = [];

  constructor() {
    const observer = new PerformanceObserver((list) => {
      for (const { startTime, duration } of list.getEntries()) this.#add(startTime, duration);
    });
    observer.observe({ entryTypes: ['gc'] });
  }

  /** Quantiles of the recent pauses, in seconds. */
  quantiles(): (readonly [quantile: number, seconds: number])[] {
    const ascending = this.#recent.toSorted((a, b) => a - b);
    const end = ascending.length - 1;
    return QUANTILES.map((quantile) => [quantile, ascending[Math.floor(quantile * end)] ?? 0]);
  }

  #add(startMs: number, durationMs: number): void {
    this.#recent[this.count % PAUSES_KEPT] = durationMs / 1000;
    this.count++;
    this.sumS += durationMs / 1000;
    this.lastS = (performance.timeOrigin + startMs + durationMs) / 1000;
  }
}

/** Shared by the members of a process, since an observer is never collected. */
let pauses: GcPauses | undefined;

/** GC observation starts at the first scrape, so it costs an unmonitored member nothing. */
export function goSeries(): SeriesGroup {
  let heap = getHeapStatistics();
  return {
    refresh() {
      pauses ??= new GcPauses();
      heap = getHeapStatistics();
    },
    series: [
      pauseSeries(() => pauses),
      ...heapSeries(() => heap),
      gauge(
        'go_memstats_last_gc_time_seconds',
        'Number of seconds since 1970 of last garbage collection.',
        () => pauses?.lastS,
      ),
    ],
  };
}

function pauseSeries(pauses: () => GcPauses | undefined): SummarySeries {
  return {
    type: 'summary',
    name: 'go_gc_duration_seconds',
    help: 'A summary of the wall-time pause (stop-the-world) duration in garbage collection cycles.',
    read: () => {
      const found = pauses();
      if (found === undefined) return undefined;
      return { quantiles: found.quantiles(), sum: found.sumS, count: found.count };
    },
  };
}

/** Includes buffers: they are outside V8's heap, but Go would count them as heap. */
function heapSeries(heap: () => HeapInfo): Series[] {
  const inUse = (): number => heap().used_heap_size + heap().external_memory;
  return [
    gauge(
      'go_memstats_alloc_bytes',
      'Number of bytes allocated in heap and currently in use. Equals to /memory/classes/heap/objects:bytes.',
      inUse,
    ),
    gauge(
      'go_memstats_heap_alloc_bytes',
      'Number of heap bytes allocated and currently in use, same as go_memstats_alloc_bytes. Equals to /memory/classes/heap/objects:bytes.',
      inUse,
    ),
    gauge(
      'go_memstats_heap_inuse_bytes',
      'Number of heap bytes that are in use. Equals to /memory/classes/heap/objects:bytes + /memory/classes/heap/unused:bytes',
      inUse,
    ),
    gauge(
      'go_memstats_heap_idle_bytes',
      'Number of heap bytes waiting to be used. Equals to /memory/classes/heap/released:bytes + /memory/classes/heap/free:bytes.',
      () => heap().total_heap_size - heap().used_heap_size,
    ),
    gauge(
      'go_memstats_heap_released_bytes',
      'Number of heap bytes released to OS. Equals to /memory/classes/heap/released:bytes.',
      () => heap().total_heap_size - heap().total_physical_size,
    ),
    gauge(
      'go_memstats_heap_sys_bytes',
      'Number of heap bytes obtained from system. Equals to /memory/classes/heap/objects:bytes + /memory/classes/heap/unused:bytes + /memory/classes/heap/released:bytes + /memory/classes/heap/free:bytes.',
      () => heap().total_heap_size + heap().external_memory,
    ),
    gauge(
      'go_memstats_other_sys_bytes',
      'Number of bytes used for other system allocations. Equals to /memory/classes/other:bytes.',
      () => heap().malloced_memory,
    ),
    gauge(
      'go_memstats_sys_bytes',
      'Number of bytes obtained from system. Equals to /memory/classes/total:byte.',
      () => heap().total_heap_size + heap().external_memory + heap().malloced_memory,
    ),
    gauge(
      'go_gc_gogc_percent',
      'Heap size target percentage configured by the user, otherwise 100. This value is set by the GOGC environment variable, and the runtime/debug.SetGCPercent function. Sourced from /gc/gogc:percent.',
      heapGrowthPercent,
    ),
    gauge(
      'go_gc_gomemlimit_bytes',
      'Go runtime memory limit configured by the user, otherwise math.MaxInt64. This value is set by the GOMEMLIMIT environment variable, and the runtime/debug.SetMemoryLimit function. Sourced from /gc/gomemlimit:bytes.',
      () => heap().heap_size_limit,
    ),
  ];
}

/** The `go_*` metrics that describe the process. The caller keeps `facts` up to date. */
export function goProcessSeries(facts: () => Partial<ProcessFacts>): Series[] {
  return [
    gauge(
      'go_memstats_stack_inuse_bytes',
      'Number of bytes obtained from system for stack allocator in non-CGO environments. Equals to /memory/classes/heap/stacks:bytes.',
      () => facts().stackBytes,
    ),
    gauge(
      'go_memstats_stack_sys_bytes',
      'Number of bytes obtained from system for stack allocator. Equals to /memory/classes/heap/stacks:bytes + /memory/classes/os-stacks:bytes.',
      () => facts().stackBytes,
    ),
    gauge('go_threads', 'Number of OS threads created.', () => facts().threads),
    gauge(
      'go_sched_gomaxprocs_threads',
      'The current runtime.GOMAXPROCS setting, or the number of operating system threads that can execute user-level Go code simultaneously. Sourced from /sched/gomaxprocs:threads.',
      availableParallelism,
    ),
    gauge(
      'go_goroutines',
      'Number of goroutines that currently exist.',
      () => process.getActiveResourcesInfo().length,
    ),
    infoGauge('go_info', 'Information about the Go environment.', [
      'version',
      () => buildFacts().goVersion,
    ]),
  ];
}
