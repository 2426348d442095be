/** Process metrics from the operating system and from Node. */
import {
  createHistogram,
  type Histogram,
  performance,
  type RecordableHistogram,
} from 'node:perf_hooks';
import { getHeapStatistics } from 'node:v8';
import { PRODUCT_VERSION } from '../../member/cluster/release.ts';
import { containedErrors } from '../platform/logging/contained-errors.ts';
import {
  cpuSeconds,
  type ProcessFacts,
  readProcessFacts,
  residentBytes,
} from '../platform/process-facts.ts';
import { shareInterval } from '../platform/shared-intervals.ts';
import { goProcessSeries } from './go-series.ts';
import {
  counter,
  counterByLabel,
  gauge,
  infoGauge,
  type Series,
  type SeriesGroup,
} from './series.ts';

/**
 * What every program reports: its release, and `process_*`, `os_*` and some of `go_*`, with the names
 * and help of Go's Prometheus client.
 */
export function processSeries(): SeriesGroup {
  let facts: Partial<ProcessFacts> = {};
  return {
    refresh() {
      facts = readProcessFacts();
    },
    series: [
      counterByLabel(
        'etcd_ts_contained_errors_total',
        'Total number of internal errors that failed only a request, connection, task or thread.',
        'scope',
        () => containedErrors,
      ),
      infoGauge(
        'etcd_ts_build_info',
        "Which release of etcd-ts is running. 1 for 'version' label with current release.",
        ['version', () => PRODUCT_VERSION],
      ),
      counter(
        'process_cpu_seconds_total',
        'Total user and system CPU time spent in seconds.',
        cpuSeconds,
      ),
      gauge(
        'process_max_fds',
        'Maximum number of open file descriptors.',
        () => facts.openFilesLimit,
      ),
      gauge('process_open_fds', 'Number of open file descriptors.', () => facts.openFiles),
      counter(
        'process_network_receive_bytes_total',
        'Number of bytes received by the process over the network.',
        () => facts.receivedBytes,
      ),
      counter(
        'process_network_transmit_bytes_total',
        'Number of bytes sent by the process over the network.',
        () => facts.sentBytes,
      ),
      gauge('process_resident_memory_bytes', 'Resident memory size in bytes.', residentBytes),
      gauge(
        'process_start_time_seconds',
        'Start time of the process since unix epoch in seconds.',
        () => performance.timeOrigin / 1000,
      ),
      gauge(
        'process_virtual_memory_bytes',
        'Virtual memory size in bytes.',
        () => facts.virtualBytes,
      ),
      gauge(
        'process_virtual_memory_max_bytes',
        'Maximum amount of virtual memory available in bytes.',
        () => facts.virtualBytesLimit,
      ),
      gauge('os_fd_limit', 'The file descriptor limit.', () => facts.openFilesLimit),
      gauge('os_fd_used', 'The number of used file descriptors.', () => facts.openFiles),
      ...goProcessSeries(() => facts),
    ],
  };
}

const NANOSECONDS = 1e-9;

/** Shared by the members of a process, since its timer runs until the process exits. */
let monitor: Histogram | undefined;
const SAMPLE_MS = 100;
/** prom-client's delays include its sampling interval, and dashboards expect that. */
const BASE_DELAY_MS = 10;

/** Node's own monitor would wake an idle member five times as often as all its work does. */
function monitorLoopDelay(): Histogram {
  const histogram = createHistogram();
  let dueMs = Infinity;
  let countedIdleMs = performance.nodeTiming.idleTime;
  const sample = (): void => {
    const nowMs = performance.now();
    const { idleTime } = performance.nodeTiming;
    recordLoopDelay(histogram, nowMs - dueMs, idleTime - countedIdleMs);
    dueMs = nowMs + SAMPLE_MS;
    countedIdleMs = idleTime;
  };
  shareInterval(SAMPLE_MS, sample, { ref: false });
  return histogram;
}

/**
 * Also records the samples without delay that prom-client would have taken while the loop was idle.
 * Otherwise a rare pause would weigh ten times as much in the percentiles.
 */
export function recordLoopDelay(
  histogram: RecordableHistogram,
  lateMs: number,
  idleMs: number,
): void {
  histogram.record(Math.round(1e6 * (BASE_DELAY_MS + Math.max(0, lateMs))));
  for (let ms = BASE_DELAY_MS; ms < Math.min(idleMs, SAMPLE_MS); ms += BASE_DELAY_MS)
    histogram.record(1e6 * BASE_DELAY_MS);
}

/**
 * `nodejs_*`: event loop and heap, with the names of Node's usual client, prom-client. Each scrape
 * shows the delays since the last one; nothing is measured before the first.
 */
export function runtimeSeries(): SeriesGroup {
  let delays: LoopDelays | undefined;
  const delay = (name: string, help: string, read: (delays: LoopDelays) => number): Series =>
    gauge(`nodejs_eventloop_lag_${name}_seconds`, help, () => delays && read(delays));
  return {
    refresh() {
      monitor ??= monitorLoopDelay();
      delays = takeDelays(monitor);
      return Promise.resolve();
    },
    series: [
      delay('min', 'The minimum recorded event loop delay.', ({ min }) => min),
      delay('max', 'The maximum recorded event loop delay.', ({ max }) => max),
      delay('mean', 'The mean of the recorded event loop delays.', ({ mean }) => mean),
      delay('p50', 'The 50th percentile of the recorded event loop delays.', ({ p50 }) => p50),
      delay('p90', 'The 90th percentile of the recorded event loop delays.', ({ p90 }) => p90),
      delay('p99', 'The 99th percentile of the recorded event loop delays.', ({ p99 }) => p99),
      gauge(
        'nodejs_heap_size_total_bytes',
        'Process heap size from Node.js in bytes.',
        () => getHeapStatistics().total_heap_size,
      ),
      gauge(
        'nodejs_heap_size_used_bytes',
        'Process heap size used from Node.js in bytes.',
        () => getHeapStatistics().used_heap_size,
      ),
      gauge(
        'nodejs_external_memory_bytes',
        'Node.js external memory size in bytes.',
        () => getHeapStatistics().external_memory,
      ),
    ],
  };
}

/** Delays of the event loop, in seconds. */
interface LoopDelays {
  readonly min: number;
  readonly max: number;
  readonly mean: number;
  readonly p50: number;
  readonly p90: number;
  readonly p99: number;
}

/** The delays since the last call; undefined when none was recorded. */
function takeDelays(monitor: Histogram): LoopDelays | undefined {
  if (monitor.count === 0) return undefined;
  const delays = {
    min: monitor.min * NANOSECONDS,
    max: monitor.max * NANOSECONDS,
    mean: monitor.mean * NANOSECONDS,
    p50: monitor.percentile(50) * NANOSECONDS,
    p90: monitor.percentile(90) * NANOSECONDS,
    p99: monitor.percentile(99) * NANOSECONDS,
  };
  monitor.reset();
  return delays;
}
