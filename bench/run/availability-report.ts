/** The conditions and tables of the `pauses`, `faults` and `all-endpoints` workloads. */
import { failuresOf, type Sample } from '../load/timeline.ts';
import { summarize } from '../statistics.ts';
import type { BenchOptions } from './options.ts';
import { objectsOf, pausesLoadOf } from './real-size.ts';
import {
  ALL_ENDPOINTS_VALUE_BYTES,
  type AllEndpointsResult,
  type AllEndpointsTrial,
} from './run-all-endpoints.ts';
import { FAULT_PUTS_PER_SECOND, type FaultsResult, type FaultTrial } from './run-faults.ts';
import type { PausesFigures, PausesResult } from './run-pauses.ts';
import { type Figure, type ServerRounds, tableText } from './table.ts';

const FAULT_FIGURES: readonly Figure<FaultTrial>[] = [
  { title: 'failed puts', digits: 1, of: (trial) => countFailures(trial, true) },
  { title: 'failed reads', digits: 1, of: (trial) => countFailures(trial, false) },
  { title: 'slowest request ms', digits: 0, of: slowestMs },
  { title: 'p50 ms', digits: 1, of: (trial) => summarize(latenciesOf(trial)).median },
  { title: 'elections', digits: 0, of: ({ elections }) => elections },
];

const ALL_ENDPOINTS_FIGURES: readonly Figure<AllEndpointsTrial>[] = [
  { title: 'calls', digits: 0, of: ({ calls }) => calls },
  { title: 'failed calls', digits: 1, of: (trial) => trial.failedPuts + trial.failedGets },
  { title: 'failed puts', digits: 1, of: ({ failedPuts }) => failedPuts },
  { title: 'failed gets', digits: 1, of: ({ failedGets }) => failedGets },
  { title: 'slowest successful call ms', digits: 0, of: ({ slowestCallMs }) => slowestCallMs },
  { title: 'slowest event ms', digits: 0, of: ({ slowestEventMs }) => slowestEventMs },
  { title: 'wrong events', digits: 1, of: ({ wrongEvents }) => wrongEvents },
  { title: 'lost leases', digits: 1, of: ({ lostLeases }) => lostLeases },
];

const PAUSES_FIGURES: readonly Figure<PausesFigures>[] = [
  ...pauseRows('overall', ''),
  ...pauseRows('outside', 'no defrag: '),
  ...(['snapshot', 'defrag'] as const).flatMap((name): Figure<PausesFigures>[] => [
    { title: `${name}: from second`, digits: 1, of: (all) => seconds(all[name].fromMs) },
    { title: `${name}: to second`, digits: 1, of: (all) => seconds(all[name].toMs) },
  ]),
  { title: 'elections', digits: 0, of: ({ elections }) => elections },
];

export function faultsLoadText({ rounds }: BenchOptions): string {
  return [
    `${FAULT_PUTS_PER_SECOND} puts and as many linearizable reads per second`,
    `at the two healthy members, without retries; ${rounds} trials. The servers' trials run side by`,
    'side, except in rolling-restart. Medians (least-greatest).',
  ].join(' ');
}

export function allEndpointsLoadText(options: BenchOptions): string {
  const { objectBytes = ALL_ENDPOINTS_VALUE_BYTES, faultMs, rounds, parallel } = options;
  const route = options.proxy ? "behind each server's gRPC proxy" : 'with all endpoints';
  const concurrent = parallel === 1 ? 'one' : `${Math.min(parallel, rounds)} of each server`;
  return [
    `etcd's Go client ${route}: 20 puts of ${objectBytes} bytes and 20 linearizable gets per`,
    `second, 6 watches and 3 leases, through a fault of ${faultMs / 1000} s; ${rounds} trials,`,
    `${concurrent} at a time. Medians (least-greatest).`,
  ].join(' ');
}

export function pausesLoadText(options: BenchOptions): string {
  const { perSecond, compactionIntervalMs } = pausesLoadOf(options);
  const { count, valueBytes } = objectsOf('pauses', options);
  return [
    `${perSecond} puts per second${options.tls ? ' over TLS' : ''} at all members, to ${count} keys`,
    `with values of ${valueBytes} bytes; a compaction every ${compactionIntervalMs / 1000} s, a snapshot`,
    `of a follower and a defragmentation of the leader; ${options.rounds} rounds. Medians (least-greatest).`,
  ].join(' ');
}

export function faultsText({ workload, fault, servers }: FaultsResult): string {
  const table = tableText(`${workload}, ${fault}`, servers, FAULT_FIGURES);
  return [table, ...errorLines(servers, ({ samples }) => samples)].join('\n');
}

export function allEndpointsText({ scenario, servers }: AllEndpointsResult): string {
  const table = tableText(scenario, servers, ALL_ENDPOINTS_FIGURES);
  return [table, ...errorLines(servers, ({ failures }) => failures)].join('\n');
}

export function pausesText({ workload, durationMs, servers }: PausesResult): string {
  const table = tableText(`${workload}, ${durationMs / 1000} s`, servers, PAUSES_FIGURES);
  return [table, ...errorLines(servers, ({ failures }) => failures)].join('\n');
}

export function slowestMs(trial: FaultTrial): number {
  return summarize(latenciesOf(trial)).max;
}

/** Leaves out the requests that completed before the fault. */
function latenciesOf({ samples }: FaultTrial): number[] {
  return samples
    .filter(({ dueAtMs, latencyMs }) => dueAtMs + latencyMs >= 0)
    .map(({ latencyMs }) => latencyMs);
}

function countFailures({ samples }: FaultTrial, isWrite: boolean): number {
  return failuresOf(samples).filter((sample) => sample.isWrite === isWrite).length;
}

function pauseRows(part: 'overall' | 'outside', prefix: string): Figure<PausesFigures>[] {
  return [
    { title: `${prefix}failed puts`, digits: 0, of: (all) => all[part]?.refused },
    { title: `${prefix}p50 ms`, digits: 1, of: (all) => all[part]?.p50Ms },
    { title: `${prefix}p99 ms`, digits: 1, of: (all) => all[part]?.p99Ms },
    { title: `${prefix}slowest put ms`, digits: 0, of: (all) => all[part]?.maxMs },
    { title: `${prefix}longest pause ms`, digits: 0, of: (all) => all[part]?.pauseMs },
    { title: `${prefix}pause at second`, digits: 1, of: (all) => seconds(all[part]?.pauseAtMs) },
  ];
}

/** One line for each server and distinct error, with its count over all rounds. */
function errorLines<Round>(
  servers: readonly ServerRounds<Round>[],
  samplesOf: (round: Round) => readonly Pick<Sample, 'error'>[],
): string[] {
  return servers.flatMap(({ server, rounds }) => {
    const counts = new Map<string, number>();
    for (const { error } of rounds.flatMap(samplesOf)) {
      if (error !== undefined) counts.set(error, (counts.get(error) ?? 0) + 1);
    }
    return [...counts].map(([error, count]) => `${server}, ${count} in total: ${error}`);
  });
}

function seconds(ms: number | undefined): number | undefined {
  return ms === undefined ? undefined : ms / 1000;
}
