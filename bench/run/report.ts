/** Results as text: what they were taken on, and a table per workload. */
import { cpus, loadavg } from 'node:os';
import type { PaceFigures } from '../load/stretch.ts';
import { isRealSize } from '../workloads/index.ts';
import type { Workload } from '../workloads/workload.ts';
import {
  allEndpointsLoadText,
  allEndpointsText,
  faultsLoadText,
  faultsText,
  pausesLoadText,
  pausesText,
} from './availability-report.ts';
import type { BenchOptions } from './options.ts';
import { type RealSizeResult, realSizeLoadText, realSizeText } from './real-size-report.ts';
import type { AllEndpointsResult } from './run-all-endpoints.ts';
import type { CatchUpFigures, CatchUpResult } from './run-catch-up.ts';
import type { CompactionFigures, CompactionResult } from './run-compaction.ts';
import type { FailoverFigures, FailoverResult } from './run-failover.ts';
import type { FaultsResult } from './run-faults.ts';
import {
  KUBERNETES_PHASES,
  type KubernetesFigures,
  type KubernetesResult,
} from './run-kubernetes.ts';
import type { MemoryFigures, MemoryResult } from './run-memory-workload.ts';
import type { PausesResult } from './run-pauses.ts';
import type { RestartFigures, RestartResult } from './run-restart.ts';
import type { SnapshotFigures, SnapshotResult, UnderLoad } from './run-snapshot.ts';
import { PHASES, type StallsFigures, type StallsResult } from './run-stalls.ts';
import type { StartFigures, StartResult } from './run-start.ts';
import type { StarvedLeasesFigures, StarvedLeasesResult } from './run-starved-leases.ts';
import type { LoadFigures, LoadResult } from './run-workload.ts';
import { type Figure, mebibytes, tableText } from './table.ts';
import { firstRows, memberRows, THREAD_ROWS } from './window-rows.ts';

/** With fewer, answers could come from a cache. */
const DISTINCT_REQUESTS_MIN = 100_000;

const LOAD_FIGURES: readonly Figure<LoadFigures>[] = [
  { title: 'per second', digits: 0, of: (figures) => figures.perSecond },
  { title: 'server CPU us each', digits: 1, of: (figures) => figures.serverCpuUs },
  { title: 'p50 ms', digits: 2, of: (figures) => figures.p50Ms },
  { title: 'p99 ms', digits: 2, of: (figures) => figures.p99Ms },
  { title: 'RSS MiB', digits: 0, of: ({ rssBytes }) => mebibytes(rssBytes) },
  { title: 'load CPU us each', digits: 2, of: (figures) => figures.loadCpuUs },
  { title: 'idle RSS MiB', digits: 0, of: ({ idleRssBytes }) => mebibytes(idleRssBytes) },
];

const MEMORY_FIGURES: readonly Figure<MemoryFigures>[] = [
  { title: 'RSS MiB before', digits: 0, of: ({ rssBytesBefore }) => mebibytes(rssBytesBefore) },
  { title: 'RSS MiB with them', digits: 0, of: ({ rssBytes }) => mebibytes(rssBytes) },
  { title: 'KiB each', digits: 1, of: (figures) => figures.bytesEach / 1024 },
  { title: 'idle CPU ms per second', digits: 1, of: (figures) => figures.idleCpuMsPerSecond },
];

const COMPACTION_FIGURES: readonly Figure<CompactionFigures>[] = [
  { title: 'seconds', digits: 1, of: ({ meanwhile }) => meanwhile.seconds },
  ...beforeAndMeanwhile(),
  { title: 'server CPU seconds', digits: 2, of: (figures) => figures.cpuSeconds },
  { title: 'RSS MiB before', digits: 0, of: ({ rssBytesBefore }) => mebibytes(rssBytesBefore) },
  { title: 'RSS MiB at most', digits: 0, of: ({ rssBytesMax }) => mebibytes(rssBytesMax) },
  { title: 'dbSize MiB before', digits: 0, of: (round) => mebibytes(round.sizeBefore.totalBytes) },
  { title: 'in use MiB before', digits: 0, of: (round) => mebibytes(round.sizeBefore.inUseBytes) },
  { title: 'dbSize MiB after', digits: 0, of: (round) => mebibytes(round.sizeAfter.totalBytes) },
  { title: 'in use MiB after', digits: 0, of: (round) => mebibytes(round.sizeAfter.inUseBytes) },
];

const FAILOVER_FIGURES: readonly Figure<FailoverFigures>[] = [
  { title: 'ms until puts are back', digits: 0, of: (figures) => figures.resumedMs },
  { title: 'elections', digits: 0, of: (figures) => figures.elections },
];

const RESTART_FIGURES: readonly Figure<RestartFigures>[] = [
  { title: 'ms after a stop', digits: 0, of: (figures) => figures.stoppedMs },
  { title: 'ms after kill -9', digits: 0, of: (figures) => figures.killedMs },
  { title: 'peak RSS MiB', digits: 0, of: ({ peakRssBytes }) => mebibytes(peakRssBytes) },
];

const START_FIGURES: readonly Figure<StartFigures>[] = [
  { title: 'ms on an empty folder', digits: 0, of: (figures) => figures.emptyMs },
  { title: 'ms with the keys', digits: 0, of: (figures) => figures.filledMs },
];

const STARVED_LEASES_FIGURES: readonly Figure<StarvedLeasesFigures>[] = [
  { title: 'leases lost', digits: 0, of: (figures) => figures.lost },
  { title: 'no answer for a whole TTL', digits: 0, of: (figures) => figures.silent },
  { title: 'longest without answer, ms', digits: 0, of: (figures) => figures.silenceMs },
  { title: 'client late by ms at most', digits: 0, of: (figures) => figures.lateMs },
  { title: 'elections', digits: 0, of: (figures) => figures.elections },
  { title: 'running or waiting', digits: 0, of: (figures) => figures.runnable },
];

const SNAPSHOT_FIGURES: readonly Figure<SnapshotFigures>[] = [
  { title: 'file MiB', digits: 1, of: ({ fileBytes }) => mebibytes(fileBytes) },
  ...underLoad('paced', ({ paced }) => paced),
  ...underLoad('closed', ({ closed }) => closed),
  { title: 'CPU ms per MiB', digits: 2, of: (figures) => figures.cpuMsPerMebibyte },
  { title: 'RSS MiB beyond', digits: 0, of: ({ rssBytesBeyond }) => mebibytes(rssBytesBeyond) },
];

const CATCH_UP_FIGURES: readonly Figure<CatchUpFigures>[] = [
  { title: 'seconds until all is there', digits: 2, of: ({ meanwhile }) => meanwhile.seconds },
  ...beforeAndMeanwhile(),
  { title: 'server CPU seconds', digits: 2, of: (figures) => figures.cpuSeconds },
];

const STALLS_FIGURES: readonly Figure<StallsFigures>[] = PHASES.flatMap((phase) => [
  { title: `${phase}: seconds`, digits: 1, of: (all) => all[phase].seconds },
  { title: `${phase}: p99.9 ms`, digits: 1, of: (all) => all[phase].p999Ms },
  { title: `${phase}: longest ms`, digits: 1, of: (all) => all[phase].maxMs },
  { title: `${phase}: refused`, digits: 0, of: (all) => all[phase].refused },
  { title: `${phase}: loop ms`, digits: 1, of: (all) => all[phase].loopMs },
  { title: `${phase}: sync ms`, digits: 0, of: (all) => all[phase].syncMs },
]);

/** What a steady load sees. */
function beforeAndMeanwhile<
  Round extends { readonly before: PaceFigures; readonly meanwhile: PaceFigures },
>(): Figure<Round>[] {
  return [
    { title: 'p50 ms before', digits: 2, of: ({ before }) => before.p50Ms },
    { title: 'p50 ms meanwhile', digits: 2, of: ({ meanwhile }) => meanwhile.p50Ms },
    { title: 'p99 ms before', digits: 2, of: ({ before }) => before.p99Ms },
    { title: 'p99 ms meanwhile', digits: 2, of: ({ meanwhile }) => meanwhile.p99Ms },
    { title: 'greatest ms before', digits: 1, of: ({ before }) => before.maxMs },
    { title: 'greatest ms meanwhile', digits: 1, of: ({ meanwhile }) => meanwhile.maxMs },
  ];
}

function underLoad(
  load: string,
  of: (figures: SnapshotFigures) => UnderLoad,
): Figure<SnapshotFigures>[] {
  return [
    { title: `${load}: MiB/s`, digits: 0, of: (all) => mebibytes(of(all).bytesPerSecond) },
    { title: `${load}: puts per second`, digits: 0, of: (all) => of(all).putsPerSecond },
    { title: `${load}: p50 ms without`, digits: 2, of: (all) => of(all).p50MsAlone },
    { title: `${load}: p50 ms`, digits: 2, of: (all) => of(all).p50Ms },
    { title: `${load}: p99 ms without`, digits: 2, of: (all) => of(all).p99MsAlone },
    { title: `${load}: p99 ms`, digits: 2, of: (all) => of(all).p99Ms },
    { title: `${load}: p99 by that without`, digits: 2, of: (all) => ratio(of(all)) },
    { title: `${load}: longest ms`, digits: 1, of: (all) => of(all).maxMs },
  ];
}

function ratio({ p99Ms, p99MsAlone }: UnderLoad): number {
  return p99Ms / p99MsAlone;
}

/** What the figures were taken on. */
export interface Machine {
  readonly cpu: string;
  readonly cores: number;
  readonly loadAverage: number;
  readonly node: string;
}

export function describeMachine(): Machine {
  return {
    cpu: cpus()[0]?.model ?? 'unknown',
    cores: cpus().length,
    loadAverage: loadavg()[0] ?? 0,
    node: process.version,
  };
}

export function machineText(machine: Machine, pinned: boolean): string {
  const { cpu, cores, loadAverage, node } = machine;
  const sharing = pinned
    ? 'Each server has core 0 for itself, the load core 1.'
    : 'Server and load share the cores; the load is one thread.';
  const busy = loadAverage > 0.5 ? ' It was busy just before: was anything else running?' : '';
  return `${cpu}, ${cores} cores, load average ${loadAverage.toFixed(1)} before, Node ${node}.\n${sharing}${busy}`;
}

/** What a step runs. */
export function conditionsText(workload: Workload, options: BenchOptions): string {
  const { syncDelayMs } = options;
  const delay = syncDelayMs > 0 ? `Each disk sync is delayed by ${syncDelayMs} ms. ` : '';
  if (workload.kind === 'faults') return delay + faultsLoadText(options);
  if (workload.kind === 'all-endpoints') return delay + allEndpointsLoadText(options);
  if (workload.kind === 'pauses') return delay + pausesLoadText(options);
  return delay + (isRealSize(workload) ? realSizeLoadText(workload, options) : loadText(options));
}

function loadText(options: BenchOptions): string {
  const { connections, clients, role, total, warmUp, rounds } = options;
  const { keys, keyBytes, valueBytes, tls } = options;
  const member = role === undefined ? '' : ` to a ${role}`;
  const few = keys < DISTINCT_REQUESTS_MIN || total < DISTINCT_REQUESTS_MIN;
  return [
    `${clients} clients on ${connections} connections${tls ? ' over TLS' : ''}${member}, ${rounds}`,
    `rounds of ${total} operations after ${warmUp} to warm up; ${keys} keys of ${keyBytes} bytes,`,
    `values of ${valueBytes}${few ? ' (FEWER THAN A SERIOUS RUN NEEDS)' : ''}.`,
    'Medians (least-greatest).',
  ].join(' ');
}

export type Result =
  | LoadResult
  | KubernetesResult
  | MemoryResult
  | CompactionResult
  | FailoverResult
  | FaultsResult
  | AllEndpointsResult
  | PausesResult
  | StarvedLeasesResult
  | StartResult
  | RestartResult
  | SnapshotResult
  | StallsResult
  | CatchUpResult
  | RealSizeResult;

export function resultText(result: Result): string {
  if ('liveBytes' in result) return realSizeText(result);
  if ('scenario' in result) return allEndpointsText(result);
  if ('fault' in result) return faultsText(result);
  if ('durationMs' in result) return pausesText(result);
  if ('revisions' in result) return compactionText(result);
  if ('objects' in result) return kubernetesText(result);
  if ('kills' in result) return failoverText(result);
  if ('leases' in result) return starvedLeasesText(result);
  if ('startsOn' in result) return startText(result);
  if ('restartsOn' in result) return restartText(result);
  if ('snapshotsOf' in result) return snapshotText(result);
  if ('stallsOn' in result) return stallsText(result);
  if ('lateWatchers' in result) return catchUpText(result);
  return 'count' in result ? memoryText(result) : workloadText(result);
}

function workloadText({ workload, unit, servers }: LoadResult): string {
  const figures = [
    ...LOAD_FIGURES,
    ...memberRows(servers, (round) => round),
    ...THREAD_ROWS,
    ...firstRows(servers),
  ];
  return tableText(`${workload}, ${unit}`, servers, figures);
}

function kubernetesText({ workload, objects, servers }: KubernetesResult): string {
  const figures = KUBERNETES_PHASES.flatMap((phase): Figure<KubernetesFigures>[] => [
    { title: `${phase}: per second`, digits: 0, of: (all) => all[phase].perSecond },
    { title: `${phase}: p50 ms`, digits: 2, of: (all) => all[phase].p50Ms },
    { title: `${phase}: p99 ms`, digits: 2, of: (all) => all[phase].p99Ms },
    { title: `${phase}: CPU us each`, digits: 1, of: (all) => all[phase].serverCpuUs },
    ...memberRows(servers, (all) => all[phase], `${phase}: `),
  ]);
  return tableText(`${workload}, ${objects} objects`, servers, figures);
}

function memoryText({ workload, count, unit, servers }: MemoryResult): string {
  return tableText(`${workload}, ${count} ${unit}`, servers, MEMORY_FIGURES);
}

function compactionText({ workload, revisions, servers }: CompactionResult): string {
  return tableText(`${workload}, ${revisions} revisions`, servers, COMPACTION_FIGURES);
}

function failoverText({ workload, kills, servers }: FailoverResult): string {
  return tableText(`${workload}, ${kills} kills`, servers, FAILOVER_FIGURES);
}

function starvedLeasesText({ workload, leases, busy, servers }: StarvedLeasesResult): string {
  const title = `${workload}, ${leases} by ${busy}`;
  return tableText(title, servers, STARVED_LEASES_FIGURES);
}

function startText({ workload, startsOn, servers }: StartResult): string {
  return tableText(`${workload}, ${startsOn} keys`, servers, START_FIGURES);
}

function restartText({ workload, restartsOn, servers }: RestartResult): string {
  return tableText(`${workload}, ${restartsOn} keys`, servers, RESTART_FIGURES);
}

function snapshotText({ workload, snapshotsOf, servers }: SnapshotResult): string {
  return tableText(`${workload}, ${snapshotsOf} keys`, servers, SNAPSHOT_FIGURES);
}

function stallsText({ workload, stallsOn, servers }: StallsResult): string {
  return tableText(`${workload}, ${stallsOn} keys`, servers, STALLS_FIGURES);
}

function catchUpText({ workload, lateWatchers, events, servers }: CatchUpResult): string {
  return tableText(`${workload}, ${lateWatchers} x ${events} events`, servers, CATCH_UP_FIGURES);
}
