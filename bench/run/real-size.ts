/** The sizes, rates and durations of the real-size workloads, and the options that scale them. */
import { BenchError } from '../bench-error.ts';
import {
  type KubernetesModel,
  kubernetesModel,
  type ModelScale,
} from '../workloads/kubernetes-model.ts';
import type { ObjectSet } from '../workloads/objects.ts';
import { EVENT_TTL_S } from '../workloads/registry.ts';

export interface RealSizeOptions extends ModelScale {
  readonly rounds: number;
  readonly connections: number;
  /** Puts in flight while a store is filled. */
  readonly clients: number;
  readonly settleMs: number;
  /** Length of the warm-up of a steady load. */
  readonly phaseMs: number;
  /** How long an idle member is measured. */
  readonly idleMs: number;
  /** These three default to values that depend on the workload. */
  readonly objectBytes: number | undefined;
  readonly compactionIntervalMs: number | undefined;
  readonly durationMs: number | undefined;
}

export interface Schedule {
  readonly compactionIntervalMs: number;
  /** Of a measured steady load. */
  readonly durationMs: number;
}

const DATA = {
  'cluster-maintenance': { totalBytes: 8e9, valueBytes: 10_000 },
  'member-maintenance': { totalBytes: 30e9, valueBytes: 5000 },
} as const;
const MAINTENANCE_PUTS_PER_SECOND = { 'member-maintenance': 500, 'cluster-maintenance': 200 };
/** The other half of the events' TTL is left for the preload and the other phases. */
const MODEL_DURATION_MS_MAX = (EVENT_TTL_S * 1000) / 2;

export function objectsOf(workload: keyof typeof DATA, options: RealSizeOptions): ObjectSet {
  const valueBytes = options.objectBytes ?? DATA[workload].valueBytes;
  const count = Math.ceil((DATA[workload].totalBytes * options.dataScale) / valueBytes);
  return { count, valueBytes };
}

export function maintenancePutsPerSecond(
  workload: keyof typeof MAINTENANCE_PUTS_PER_SECOND,
  { rateScale }: RealSizeOptions,
): number {
  return MAINTENANCE_PUTS_PER_SECOND[workload] * rateScale;
}

/** By default the load outlasts the second compaction, which is the first that removes history. */
export function modelLoadOf(options: RealSizeOptions): Schedule & KubernetesModel {
  const { compactionIntervalMs = 300_000 } = options;
  const { durationMs = Math.round(2.2 * compactionIntervalMs) } = options;
  return { compactionIntervalMs, durationMs, ...kubernetesModel(options) };
}

/** Throws BENCH_OPTIONS for scales and durations with which `workloads` cannot run. */
export function checkRealSize(options: RealSizeOptions, workloads: readonly string[]): void {
  for (const name of ['dataScale', 'rateScale'] as const) {
    check(Number.isFinite(options[name]) && options[name] > 0, `${name} must be a positive number`);
  }
  for (const workload of ['member-maintenance', 'cluster-maintenance'] as const) {
    if (workloads.includes(workload)) checkRate(maintenancePutsPerSecond(workload, options));
  }
  if (!workloads.includes('kubernetes-model')) return;
  const { writesPerSecond, durationMs } = modelLoadOf(options);
  checkRate(writesPerSecond);
  check(
    durationMs <= MODEL_DURATION_MS_MAX,
    `durationMs must be at most ${MODEL_DURATION_MS_MAX}: the events' leases would expire`,
  );
}

function checkRate(writesPerSecond: number): void {
  check(writesPerSecond >= 1, 'less than one write per second: raise --rate-scale or --nodes');
}

function check(condition: boolean, message: string): void {
  if (!condition) throw new BenchError('BENCH_OPTIONS', message);
}
