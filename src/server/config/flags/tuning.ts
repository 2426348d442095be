/** Flags of background work: compaction, watch progress, checks, warnings. */
import { flag } from '../flag.ts';
import {
  autoOrCount,
  bool,
  byteSize,
  duration,
  durationWithUnit,
  int,
  inUnit,
  text,
} from '../kinds.ts';
import { MEMORY_BUDGET_MIN } from '../memory-plan.ts';

export const TUNING_FLAGS = {
  'memory-budget': flag(
    byteSize(MEMORY_BUDGET_MIN),
    0,
    'Memory for which caches, buffers and threads are sized, such as 512MiB. 0 means the limit of the cgroup or GOMEMLIMIT, else 2GiB.',
  ),
  'connection-threads': flag(
    autoOrCount(32),
    'auto',
    'Threads that serve all client connections. auto: two fewer than there are cores, at most 8 and one for each 256MiB of --memory-budget, for the connections beyond the first 16.',
  ),
  'bootstrap-defrag-threshold-megabytes': flag(
    inUnit('megabytes'),
    0,
    'Defragment at start if that frees so many megabytes; 0 never does.',
  ),
  'memory-mlock': flag(bool, false, 'Lock pages in memory.', {
    ignored: 'memory locking is not built',
  }),
  'max-learners': flag(int, 1, 'Learners allowed in the cluster.'),
  'compaction-batch-limit': flag(
    int,
    0,
    'Revisions deleted in one step of a compaction; 0 means 1000.',
  ),
  'compaction-sleep-interval': flag(
    duration,
    0,
    'Pause between two steps of a compaction; 0 means 10ms.',
  ),
  'watch-progress-notify-interval': flag(
    duration,
    0,
    'Time between progress notifications of an idle watch; 0 means 10m.',
  ),
  'downgrade-check-time': flag(
    duration,
    5_000,
    'Time between two checks whether a downgrade has come to its end; 0 makes none.',
  ),
  'corrupt-check-time': flag(duration, 0, 'Time between two corruption checks; 0 makes none.'),
  'compact-hash-check-time': flag(
    duration,
    60_000,
    'Time between two checks of the followers by compaction hash.',
  ),
  'scrub-interval': flag(
    durationWithUnit(1000),
    24 * 3_600_000,
    'Pause between background passes that verify the checksums of all stored values. 0 disables them.',
  ),
  'warning-apply-duration': flag(duration, 100, 'An apply that takes longer is logged.'),
  'warning-unary-request-duration': flag(duration, 300, 'A request that takes longer is logged.'),
  'enable-distributed-tracing': flag(bool, false, 'Export traces by OpenTelemetry.'),
  'distributed-tracing-address': flag(text, 'localhost:4317', 'Address of the trace collector.'),
  'distributed-tracing-service-name': flag(text, 'etcd', 'Service name in traces.'),
  'distributed-tracing-instance-id': flag(text, '', 'Instance id in traces.'),
  'distributed-tracing-sampling-rate': flag(int, 0, 'Samples in a million spans.'),
} as const;
