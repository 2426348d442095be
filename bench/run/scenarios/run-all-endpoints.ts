/** What etcd's Go client, with all three endpoints or behind a proxy, sees of a fault of one member. */
import { rmSync } from 'node:fs';
import { setTimeout as pause } from 'node:timers/promises';
import { assert } from '../../../src/base/assert.ts';
import { type Outcome, SteadyGoClient } from '../../../test/support/clients/steady-go-client.ts';
import { buildGoClient, goSkipReason } from '../../../test/support/go-client.ts';
import { type MemberProcess, temporaryFolder } from '../../../test/support/processes.ts';
import { ProxyProcess } from '../../../test/support/proxy/proxy-process.ts';
import { TlsFiles } from '../../../test/support/tls/tls-files.ts';
import { BenchError } from '../../bench-error.ts';
import type { FaultName } from '../faults.ts';
import { batchedRounds, separateRounds } from '../interleaved-rounds.ts';
import { parseEndpoint, type Server } from '../servers.ts';
import type { ServerRounds } from '../table.ts';

/** The fault of each scenario. It hits the leader or a follower, as the name says. */
export const SCENARIO_FAULTS = {
  'follower-disk-hangs': 'hung-disk',
  'leader-disk-hangs': 'hung-disk',
  'follower-device-hangs': 'hung-device',
  'leader-device-hangs': 'hung-device',
  'follower-freezes': 'pause',
  'leader-freezes': 'pause',
  'follower-disk-slow': 'slowing-disk',
  'leader-disk-slow': 'slowing-disk',
  'follower-cut-from-leader': 'cut-link',
  'follower-cut-from-peers': 'cut-off',
  'leader-cut-from-peers': 'cut-off',
  'leader-stops': 'stop',
  'leader-crashes': 'crash',
} as const satisfies Record<string, FaultName>;
export type Scenario = keyof typeof SCENARIO_FAULTS;
export const SCENARIOS = Object.keys(SCENARIO_FAULTS) as Scenario[];

export interface AllEndpointsOptions {
  readonly rounds: number;
  readonly scenarios: readonly Scenario[];
  /** The one of `scenarios` that a step of the plan measures. */
  readonly scenario?: Scenario;
  readonly faultMs: number;
  /** Trials of each server that run at the same time. With 1, the servers take turns. */
  readonly parallel: number;
  /** Whether the client's only endpoint is the server's own gRPC proxy, which lists all members. */
  readonly proxy: boolean;
  readonly objectBytes: number | undefined;
}

export interface AllEndpointsTrial {
  readonly calls: number;
  readonly failedPuts: number;
  readonly failedGets: number;
  /** Of the calls that succeeded: the others mostly show the client's deadline. */
  readonly slowestCallMs: number;
  /** From sending the put. */
  readonly slowestEventMs: number;
  /** Repeated, skipped or missing. */
  readonly wrongEvents: number;
  readonly lostLeases: number;
  readonly failures: readonly Outcome[];
}

export interface AllEndpointsResult {
  readonly workload: 'all-endpoints';
  readonly scenario: Scenario;
  readonly servers: readonly ServerRounds<AllEndpointsTrial>[];
}

export const ALL_ENDPOINTS_VALUE_BYTES = 1000;
/** Of 5 kB each: more than the value cache holds by default. */
const OLD_VALUES = 20_000;
const WARM_UP_MS = 1500;
/** Spreads the faults of concurrent trials, and their position between two heartbeats. */
const JITTER_MS = 2000;
const RECOVERY_MS = 3000;

let builtClient: Promise<string> | undefined;

/** Throws BenchError. */
export async function runAllEndpoints(
  options: AllEndpointsOptions,
  starts: readonly (() => Promise<Server>)[],
): Promise<AllEndpointsResult> {
  const { scenario, rounds, parallel } = options;
  assert(scenario !== undefined, 'the plan names a scenario');
  const program = await (builtClient ??= buildClient());
  const measure = (server: Server) => runTrial(server, program, { ...options, scenario });
  const wrapped = options.proxy ? starts.map((start) => () => start().then(addProxy)) : starts;
  const servers = await (parallel === 1
    ? separateRounds(wrapped, { rounds, measure })
    : batchedRounds(wrapped, { rounds, parallel, measure }));
  return { workload: 'all-endpoints', scenario, servers };
}

/** The proxy replaces each member's endpoint, so the client opens as many watches and leases. */
async function addProxy(server: Server): Promise<Server> {
  const { cluster, memberOptions } = server;
  assert(cluster !== undefined && memberOptions !== undefined, 'the server is a cluster');
  const endpoints = cluster.members.map(({ endpoint }) => endpoint);
  try {
    const proxy = await ProxyProcess.start({ kind: memberOptions.kind, endpoints });
    return {
      ...server,
      endpoints: endpoints.map(() => parseEndpoint(proxy.endpoint)),
      dispose: () => proxy.dispose().then(() => server.dispose()),
    };
  } catch (error) {
    await server.dispose();
    throw error;
  }
}

function buildClient(): Promise<string> {
  const missing = goSkipReason();
  if (missing !== false) throw new BenchError('BENCH_OPTIONS', `all-endpoints ${missing}`);
  const folder = temporaryFolder();
  process.once('exit', () => rmSync(folder, { recursive: true }));
  return buildGoClient(folder, 'steady');
}

async function runTrial(
  { cluster, fault, endpoints }: Server,
  program: string,
  { scenario, faultMs, objectBytes }: AllEndpointsOptions & { readonly scenario: Scenario },
): Promise<AllEndpointsTrial> {
  assert(cluster !== undefined && fault !== undefined, 'the cluster was started for a fault');
  const [sick, second] = cluster.members as [MemberProcess, MemberProcess];
  const leader = scenario.startsWith('leader') ? sick : second;
  await cluster.moveLeader(leader);
  const files = new TlsFiles();
  const ca = endpoints[0]?.ca;
  if (ca !== undefined) files.write(files.caFile, ca);
  const client = new SteadyGoClient(program, [
    ...(ca === undefined ? [] : [`-ca-file=${files.caFile}`]),
    `-value-bytes=${objectBytes ?? ALL_ENDPOINTS_VALUE_BYTES}`,
    `-old-values=${SCENARIO_FAULTS[scenario] === 'hung-device' ? OLD_VALUES : 0}`,
    ...endpoints.map(({ host, port }) => `${host}:${port}`),
  ]);
  try {
    await client.untilSending();
    await pause(WARM_UP_MS + Math.random() * JITTER_MS);
    if ((await cluster.leader()) !== leader)
      throw new BenchError('BENCH_LEADER', 'the leader changed before the fault');
    const faultAtMs = Date.now();
    await Promise.all([fault.inject(sick), pause(faultMs)]);
    await fault.repair?.(sick);
    await pause(RECOVERY_MS);
    await client.finish();
    return trialOf(client.outcomes, faultAtMs);
  } finally {
    client.kill();
    files.remove();
  }
}

/** Leaves out what succeeded before the fault. */
export function trialOf(outcomes: readonly Outcome[], faultAtMs: number): AllEndpointsTrial {
  const failures = outcomes.filter(({ error }) => error !== undefined);
  const successes = outcomes.filter(
    ({ error, sentAtMs, latencyMs }) => error === undefined && sentAtMs + latencyMs >= faultAtMs,
  );
  const slowestMs = (...kinds: Outcome['kind'][]): number =>
    only(successes, ...kinds).reduce((most, { latencyMs }) => Math.max(most, latencyMs), 0);
  return {
    calls: only([...successes, ...failures], 'put', 'get').length,
    failedPuts: only(failures, 'put').length,
    failedGets: only(failures, 'get').length,
    slowestCallMs: slowestMs('put', 'get'),
    slowestEventMs: slowestMs('event'),
    wrongEvents: only(failures, 'event').length,
    lostLeases: only(failures, 'lease').length,
    failures: failures.map((one) => ({ ...one, sentAtMs: one.sentAtMs - faultAtMs })),
  };
}

function only(outcomes: readonly Outcome[], ...kinds: Outcome['kind'][]): Outcome[] {
  return outcomes.filter(({ kind }) => kinds.includes(kind));
}
