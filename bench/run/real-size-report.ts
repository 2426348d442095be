/** The tables of the real-size workloads. */
import type { ObjectSet } from '../workloads/objects.ts';
import type { RealSizeWorkload } from '../workloads/workload.ts';
import type { CpuUsed } from './cpu-meter.ts';
import type { MemberMemory } from './memory-sampler.ts';
import type { PhaseFigures } from './model-load.ts';
import { modelLoadOf, objectsOf, type RealSizeOptions, type Schedule } from './real-size.ts';
import {
  CLUSTER_STEPS,
  type ClusterMaintenanceFigures,
  type ClusterMaintenanceResult,
  type StepFigures,
} from './scenarios/run-cluster-maintenance.ts';
import {
  type KubernetesModelFigures,
  type KubernetesModelResult,
  MODEL_PHASES,
} from './scenarios/run-kubernetes-model.ts';
import {
  MAINTENANCE_PHASES,
  type MaintenancePhaseFigures,
  type MemberMaintenanceFigures,
  type MemberMaintenanceResult,
} from './scenarios/run-member-maintenance.ts';
import { type Figure, mebibytes, tableText } from './table.ts';

export type RealSizeResult =
  ClusterMaintenanceResult | MemberMaintenanceResult | KubernetesModelResult;

const RESTART_ROWS: readonly Figure<MemberMaintenanceFigures>[] = [
  row('puts per second', 0, ({ puts }) => puts.perSecond),
  row('put p99 ms', 1, ({ puts }) => puts.p99Ms),
  row('leader CPU µs per put', 0, ({ puts }) => puts.memberCpuUs[0]),
  row('puts: peak RssAnon MiB', 0, (all) => mebibytes(all.putsPeakBytes)),
  row('restart after kill -9, s', 2, (all) => all.killedMs / 1000),
  row('restart: RssAnon MiB', 0, (all) => mebibytes(all.restartMemory.steadyBytes)),
  row('restart: peak RssAnon MiB', 0, (all) => mebibytes(all.restartMemory.peakBytes)),
];

const STEP_ROWS: readonly Figure<StepFigures>[] = [
  row('seconds', 1, ({ seconds }) => seconds),
  row('put p99 ms', 1, ({ p99Ms }) => p99Ms),
  row('put max ms', 0, ({ maxMs }) => maxMs),
  row('failed puts', 0, ({ refused }) => refused),
  row('peak RssAnon MiB', 0, ({ peakBytes }) => mebibytes(peakBytes)),
];

const CLUSTER_MAINTENANCE_ROWS: readonly Figure<ClusterMaintenanceFigures>[] = [
  ...CLUSTER_STEPS.flatMap((step) =>
    rowsOf(`${step}: `, STEP_ROWS, ({ steps }: ClusterMaintenanceFigures) => steps[step]),
  ),
  row('snapshot restore, s', 1, (all) => all.restoreMs / 1000),
  row('start after it, s', 1, (all) => all.restoredStartMs / 1000),
];

const MAINTENANCE_PHASE_ROWS: readonly Figure<MaintenancePhaseFigures>[] = [
  ...STEP_ROWS,
  row('longest turn ms', 0, ({ loopMs }) => loopMs),
];

const MAINTENANCE_ROWS: readonly Figure<MemberMaintenanceFigures>[] = [
  ...RESTART_ROWS,
  ...MAINTENANCE_PHASES.flatMap((phase) =>
    rowsOf(
      `${phase}: `,
      MAINTENANCE_PHASE_ROWS,
      (all: MemberMaintenanceFigures) => all.phases[phase],
    ),
  ),
];

const PHASE_ROWS: readonly Figure<PhaseFigures>[] = [
  row('seconds', 1, ({ seconds }) => seconds),
  row('writes per second', 0, ({ acknowledged, seconds }) => acknowledged / seconds),
  row('write p50 ms', 2, ({ writes }) => writes?.p50Ms),
  row('write p99 ms', 1, ({ writes }) => writes?.p99Ms),
  row('event delay p99 ms', 1, ({ eventDelay }) => eventDelay?.p99Ms),
  row('get p99 ms', 1, ({ gets }) => gets?.p99Ms),
  row('failed requests', 0, ({ writes, gets }) => (writes?.refused ?? 0) + (gets?.refused ?? 0)),
  row('peak RssAnon MiB', 0, ({ memory }) => largestMebibytes(memory, 'peakBytes')),
];

const MODEL_ROWS: readonly Figure<KubernetesModelFigures>[] = [
  row('RssAnon MiB', 0, ({ phases }) => largestMebibytes(phases.steady.memory, 'steadyBytes')),
  row('CPU % of all members', 1, ({ cpu }) => percent(sum(cpu.memberUs), cpu)),
  row('CPU % of the load generator', 1, ({ cpu }) => percent(cpu.loadUs, cpu)),
  row('all members, µs per write', 0, (all) => perWrite(sum(all.cpu.memberUs), all)),
  row('busiest member, µs per write', 0, (all) => perWrite(Math.max(...all.cpu.memberUs), all)),
  row('busiest thread, µs per write', 1, (all) => perWrite(all.cpu.threadUs[0], all)),
  row('elections', 0, ({ elections }) => elections),
  ...MODEL_PHASES.flatMap((phase) =>
    rowsOf(`${phase}: `, PHASE_ROWS, ({ phases }: KubernetesModelFigures) => phases[phase]),
  ),
];

export function realSizeText(result: RealSizeResult): string {
  const title = `${result.workload}, ${megabytes(result.liveBytes)}`;
  switch (result.workload) {
    case 'cluster-maintenance':
      return tableText(title, result.servers, CLUSTER_MAINTENANCE_ROWS);
    case 'member-maintenance':
      return tableText(title, result.servers, MAINTENANCE_ROWS);
    case 'kubernetes-model':
      return tableText(title, result.servers, MODEL_ROWS);
  }
}

/** Describes the load, for the line above the table. */
export function realSizeLoadText(
  { kind }: RealSizeWorkload,
  options: RealSizeOptions & { readonly tls: boolean },
): string {
  const isScaled = options.dataScale !== 1 || options.rateScale !== 1;
  const scales = isScaled
    ? ` SCALED: data x ${options.dataScale}, rates x ${options.rateScale}.`
    : '';
  const load = `${loadOf(kind, options)}${options.tls ? ', over TLS' : ''}`;
  return `${load}; rounds: ${options.rounds}.${scales} Medians (least-greatest).`;
}

function loadOf(kind: RealSizeWorkload['kind'], options: RealSizeOptions): string {
  if (kind === 'kubernetes-model') {
    const load = modelLoadOf(options);
    const keys = sum(load.resources.map(({ count }) => count));
    const rates = `${Math.round(load.writesPerSecond)} writes/s and ${Math.round(load.getsPerSecond)} gets/s`;
    return `${options.nodes} nodes, ${load.apiServers} API servers, ${keys} keys, ${rates} ${scheduleText(load)}`;
  }
  const objects = objectsText(objectsOf(kind, options));
  return `${objects}, written by ${options.clients} clients`;
}

function objectsText({ count, valueBytes }: ObjectSet): string {
  return `${count} objects of ${valueBytes} bytes`;
}

function scheduleText({ durationMs, compactionIntervalMs }: Schedule): string {
  return `for ${durationMs / 1000} s, compaction every ${compactionIntervalMs / 1000} s`;
}

function row<Round>(title: string, digits: number, of: Figure<Round>['of']): Figure<Round> {
  return { title, digits, of };
}

/** `rows` for one part of a round, with `prefix` before their titles. */
function rowsOf<Round, Part>(
  prefix: string,
  rows: readonly Figure<Part>[],
  partOf: (round: Round) => Part,
): Figure<Round>[] {
  return rows.map(({ title, digits, of }) => row(prefix + title, digits, (all) => of(partOf(all))));
}

/** Of the member that has most: a memory limit applies to each member. */
function largestMebibytes(
  memory: readonly MemberMemory[],
  field: keyof MemberMemory,
): number | undefined {
  return mebibytes(Math.max(...memory.map((member) => member[field])));
}

/** Of one CPU. */
function percent(us: number, { seconds }: CpuUsed): number {
  return us / seconds / 10_000;
}

function perWrite(us: number | undefined, { phases }: KubernetesModelFigures): number | undefined {
  return us === undefined ? undefined : us / phases.steady.acknowledged;
}

function megabytes(bytes: number): string {
  return `${Math.round(bytes / 1e6)} MB`;
}

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}
