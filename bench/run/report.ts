/** Results as text: what they were taken on, and a table per workload. */
import { cpus, loadavg } from 'node:os';
import { isRealSize } from '../workloads/index.ts';
import type { Workload } from '../workloads/workload.ts';
import { allEndpointsLoadText, allEndpointsText } from './all-endpoints-report.ts';
import type { BenchOptions } from './bench-options.ts';
import { type RealSizeResult, realSizeLoadText, realSizeText } from './real-size-report.ts';
import type { AllEndpointsResult } from './scenarios/run-all-endpoints.ts';
import type { CompactionFigures, CompactionResult } from './scenarios/run-compaction.ts';
import {
  KUBERNETES_PHASES,
  type KubernetesFigures,
  type KubernetesResult,
} from './scenarios/run-kubernetes.ts';
import type { RestartFigures, RestartResult } from './scenarios/run-restart.ts';
import type { SnapshotFigures, SnapshotResult, UnderLoad } from './scenarios/run-snapshot.ts';
import type { StartFigures, StartResult } from './scenarios/run-start.ts';
import type { LoadFigures, LoadResult } from './scenarios/run-workload.ts';
import { type Figure, mebibytes, tableText } from './table.ts';
import { firstRows, memberRows, SPEED_ROWS, THREAD_ROWS } from './window-rows.ts';

/** With fewer, answers could come from a cache. */
const DISTINCT_REQUESTS_MIN = 100_000;

const LOAD_FIGURES: readonly Figure<LoadFigures>[] = [
  ...SPEED_ROWS,
  { title: 'RSS MiB', digits: 0, of: ({ rssBytes }) => mebibytes(rssBytes) },
  { title: 'load CPU us each', digits: 2, of: (figures) => figures.loadCpuUs },
  { title: 'idle RSS MiB', digits: 0, of: ({ idleRssBytes }) => mebibytes(idleRssBytes) },
];

const COMPACTION_FIGURES: readonly Figure<CompactionFigures>[] = [
  { title: 'seconds', digits: 1, of: ({ meanwhile }) => meanwhile.seconds },
  { title: 'p50 ms before', digits: 2, of: ({ before }) => before.p50Ms },
  { title: 'p50 ms meanwhile', digits: 2, of: ({ meanwhile }) => meanwhile.p50Ms },
  { title: 'p99 ms before', digits: 2, of: ({ before }) => before.p99Ms },
  { title: 'p99 ms meanwhile', digits: 2, of: ({ meanwhile }) => meanwhile.p99Ms },
  { title: 'greatest ms before', digits: 1, of: ({ before }) => before.maxMs },
  { title: 'greatest ms meanwhile', digits: 1, of: ({ meanwhile }) => meanwhile.maxMs },
  { title: 'server CPU seconds', digits: 2, of: (figures) => figures.cpuSeconds },
  { title: 'RSS MiB before', digits: 0, of: ({ rssBytesBefore }) => mebibytes(rssBytesBefore) },
  { title: 'RSS MiB at most', digits: 0, of: ({ rssBytesMax }) => mebibytes(rssBytesMax) },
  { title: 'dbSize MiB before', digits: 0, of: (round) => mebibytes(round.sizeBefore.totalBytes) },
  { title: 'in use MiB before', digits: 0, of: (round) => mebibytes(round.sizeBefore.inUseBytes) },
  { title: 'dbSize MiB after', digits: 0, of: (round) => mebibytes(round.sizeAfter.totalBytes) },
  { title: 'in use MiB after', digits: 0, of: (round) => mebibytes(round.sizeAfter.inUseBytes) },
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

const SNAPSHOT_FIGURES: readonly Figure<SnapshotFigures>[] = [
  { title: 'file MiB', digits: 1, of: ({ fileBytes }) => mebibytes(fileBytes) },
  ...underLoad('paced', ({ paced }) => paced),
  ...underLoad('closed', ({ closed }) => closed),
  { title: 'CPU ms per MiB', digits: 2, of: (figures) => figures.cpuMsPerMebibyte },
  { title: 'RSS MiB beyond', digits: 0, of: ({ rssBytesBeyond }) => mebibytes(rssBytesBeyond) },
];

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
  if (workload.kind === 'all-endpoints') return delay + allEndpointsLoadText(options);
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
  | CompactionResult
  | AllEndpointsResult
  | StartResult
  | RestartResult
  | SnapshotResult
  | RealSizeResult;

export function resultText(result: Result): string {
  if ('liveBytes' in result) return realSizeText(result);
  if ('scenario' in result) return allEndpointsText(result);
  if ('revisions' in result) return compactionText(result);
  if ('objects' in result) return kubernetesText(result);
  if ('startsOn' in result) return startText(result);
  if ('restartsOn' in result) return restartText(result);
  if ('snapshotsOf' in result) return snapshotText(result);
  return workloadText(result);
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

function compactionText({ workload, revisions, servers }: CompactionResult): string {
  return tableText(`${workload}, ${revisions} revisions`, servers, COMPACTION_FIGURES);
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
