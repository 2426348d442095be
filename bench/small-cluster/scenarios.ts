/** The loads of one round. Each gives the clusters short turns in random order, so that noise hits them alike. */
import { readFileSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { setTimeout as pause } from 'node:timers/promises';
import { percentile } from '../statistics.ts';
import type { Load, SmallCluster } from './cluster.ts';

export const SCENARIOS = [
  'empty',
  'callers',
  'light',
  'compactions',
  'idle',
  'device',
  'many',
  'restarts',
  'one-down',
] as const;
const LOADS = ['put', 'update', 'get'] as const;
const COMPACTION_SECONDS = 15;
const DEVICE_TURN_SECONDS = 10;
const RESTART_TURNS = 3;
/** Lets a member that has just started finish its compilation and its writes. */
const RESTART_PAUSE_MS = 1500;

export interface RoundOptions {
  readonly scenarios: readonly (typeof SCENARIOS)[number][];
  /** Watched updates per second, and as many gets. */
  readonly rate: number;
  readonly seconds: number;
}

type Clusters = readonly SmallCluster[];

export async function measureRound(clusters: Clusters, options: RoundOptions): Promise<void> {
  const { scenarios, seconds } = options;
  const rest = async (title: string): Promise<void> => {
    await pause(1000 * seconds);
    await measureUsage(clusters, title, () => pause(1000 * seconds));
  };
  if (scenarios.includes('empty')) await rest('empty');
  const work = measureLoads(clusters, options);
  await Promise.all([work, ...clusters.map((cluster) => cluster.guard(work))]);
  if (scenarios.includes('restarts')) await measureRestarts(clusters);
  if (!scenarios.includes('one-down')) return;
  for (const cluster of clusters) await cluster.killFollower();
  await rest('one down');
}

async function measureLoads(clusters: Clusters, options: RoundOptions): Promise<void> {
  const { scenarios, seconds } = options;
  for (const cluster of clusters) {
    await cluster.fill();
    cluster.results.set('filled: MiB', cluster.meanMemoryBytes / 2 ** 20);
  }
  await measureBursts(clusters, 'cold, 4 callers: ms a call', {
    load: 'update',
    callers: 4,
    calls: 500,
    turns: 10,
  });
  for (const load of LOADS)
    for (const cluster of clusters) await runCalls(cluster, { load, callers: 2, calls: 2500 });
  if (scenarios.includes('callers'))
    for (const load of LOADS)
      await measureBursts(clusters, `1 caller: p50 of ${load}s, ms`, {
        load,
        callers: 1,
        calls: 21,
        turns: 50,
      });
  for (const name of ['light', 'compactions'] as const)
    if (scenarios.includes(name))
      await measureUsage(clusters, name, () => runSteadily(clusters, name, options));
  if (scenarios.includes('idle')) await measureUsage(clusters, 'idle', () => pause(1000 * seconds));
  if (scenarios.includes('device'))
    for (const cluster of shuffled(clusters)) await measureDevice(cluster, options);
  if (scenarios.includes('many'))
    for (const burst of [
      { callers: 16, calls: 300, turns: 16 },
      { callers: 500, calls: 4000, turns: 5 },
    ])
      await measureBursts(clusters, `${burst.callers} callers: ms a put`, {
        load: 'put',
        ...burst,
      });
  for (const cluster of clusters) await cluster.verify();
}

interface Burst {
  readonly load: Load;
  readonly callers: number;
  readonly calls: number;
}

async function runCalls(cluster: SmallCluster, { load, callers, calls }: Burst): Promise<number[]> {
  const timesMs: number[] = [];
  let left = calls;
  const caller = async (): Promise<void> => {
    while (left-- > 0) timesMs.push(await cluster.call(load));
  };
  await Promise.all(Array.from({ length: callers }, caller));
  return timesMs;
}

/** One caller's result is its median latency. That of several is the elapsed time per call. */
async function measureBursts(
  clusters: Clusters,
  title: string,
  burst: Burst & { turns: number },
): Promise<void> {
  const runs = clusters.map((cluster) => ({ cluster, timesMs: [] as number[], elapsedMs: 0 }));
  for (let turn = 0; turn < burst.turns; turn++)
    for (const run of shuffled(runs)) {
      const startMs = performance.now();
      run.timesMs.push(...(await runCalls(run.cluster, burst)));
      run.elapsedMs += performance.now() - startMs;
    }
  for (const { cluster, timesMs, elapsedMs } of runs)
    cluster.results.set(
      title,
      burst.callers === 1 ? quantile(timesMs, 0.5) : elapsedMs / timesMs.length,
    );
}

/** Calls start on schedule, even if earlier ones have not completed. */
async function runSteadily(
  clusters: Clusters,
  title: 'light' | 'compactions',
  { rate, seconds }: RoundOptions,
): Promise<void> {
  const runs = clusters.map((cluster) => ({
    cluster,
    update: [] as number[],
    get: [] as number[],
  }));
  const pending: Promise<unknown>[] = [];
  const track = (work: Promise<unknown>): void => {
    work.catch(() => undefined);
    pending.push(work);
  };
  const compactionTurns = Math.ceil((rate * COMPACTION_SECONDS) / runs.length);
  let dueMs = performance.now();
  for (let turn = 0; turn < rate * seconds; turn++) {
    const compacting =
      title === 'compactions' ? clusters[(turn / compactionTurns) % runs.length] : undefined;
    if (compacting !== undefined) track(compacting.compact());
    for (const load of ['update', 'get'] as const)
      for (const run of shuffled(runs)) {
        dueMs += 1000 / (2 * rate * runs.length);
        if (dueMs > performance.now()) await pause(Math.max(0, dueMs - performance.now()));
        track(run.cluster.call(load).then((ms) => run[load].push(ms)));
      }
  }
  await Promise.all(pending);
  for (const { cluster, update, get } of runs)
    cluster.results
      .set(`${title}: p50 of updates, ms`, quantile(update, 0.5))
      .set(`${title}: p50 of gets, ms`, quantile(get, 0.5))
      .set(`${title}: p99 of calls, ms`, quantile([...update, ...get], 0.99));
}

async function measureUsage(
  clusters: Clusters,
  title: string,
  run: () => Promise<void>,
): Promise<void> {
  const before = clusters.map(({ cpuMs }) => cpuMs);
  const startMs = performance.now();
  await run();
  const elapsedMs = performance.now() - startMs;
  for (const [at, { results, cpuMs, meanMemoryBytes }] of clusters.entries())
    results
      .set(`${title}: % of a CPU`, (100 * (cpuMs - (before[at] ?? 0))) / elapsedMs)
      .set(`${title}: MiB`, meanMemoryBytes / 2 ** 20);
}

async function measureRestarts(clusters: Clusters): Promise<void> {
  for (const how of ['kill', 'stop'] as const) {
    const runs = clusters.map((cluster) => ({ cluster, timesMs: [] as number[] }));
    for (let turn = 0; turn < RESTART_TURNS; turn++)
      for (const { cluster, timesMs } of shuffled(runs)) {
        await pause(RESTART_PAUSE_MS);
        timesMs.push(await cluster.restartFollower(how));
      }
    for (const { cluster, timesMs } of runs)
      cluster.results.set(`${how} and start a follower, s`, quantile(timesMs, 0.5) / 1000);
  }
}

/** The device does not say which process wrote, so the other clusters are idle meanwhile. */
async function measureDevice(cluster: SmallCluster, { rate }: RoundOptions): Promise<void> {
  await pause(2000);
  const before = readDevice();
  for (let count = 0; count < rate * DEVICE_TURN_SECONDS; count++)
    await Promise.all([cluster.call('put'), pause(1000 / rate)]);
  const after = readDevice();
  for (const unit of ['flushes', 'KiB'] as const)
    cluster.results.set(
      `device: ${unit} a put`,
      (after[unit] - before[unit]) / (rate * DEVICE_TURN_SECONDS),
    );
}

function readDevice(): Record<'flushes' | 'KiB', number> {
  const { dev } = statSync(tmpdir());
  const name = `${(dev >> 8) & 0xfff}:${(dev & 0xff) | ((dev >> 12) & 0xfff00)}`;
  const fields = readFileSync(`/sys/dev/block/${name}/stat`, 'latin1').trim().split(/\s+/);
  return { flushes: Number(fields[15]), KiB: Number(fields[6]) / 2 };
}

function quantile(values: readonly number[], fraction: number): number {
  return percentile(
    values.toSorted((a, b) => a - b),
    fraction,
  );
}

export function shuffled<T>(items: readonly T[]): T[] {
  return items
    .map((item) => ({ item, rank: Math.random() }))
    .sort((a, b) => a.rank - b.rank)
    .map(({ item }) => item);
}
