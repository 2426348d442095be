/**
 * `npm run bench -- connection-threads`: the CPU time of a call in all threads and in the main thread,
 * with and without connection threads. One member of each server runs at once, and etcd's `benchmark`
 * loads them in turns.
 */
import { chosen, parseSuiteOptions, positive } from '../run/chosen.ts';
import { runEtcdBenchmark } from '../run/etcd-benchmark.ts';
import type { SmallCluster } from '../small-cluster/cluster.ts';
import { printRounds } from '../small-cluster/rounds.ts';
import { shuffled } from '../small-cluster/scenarios.ts';
import { summarize } from '../statistics.ts';

const SERVERS = 'etcd,etcd-ts --connection-threads=0,etcd-ts --connection-threads=2';
const PAGE_KEYS = 100;
const VALUE_BYTES = 2500;
const WRITTEN_KEYS = '--key-size=16 --key-space-size=20000';
const TXN = `txn-put ${WRITTEN_KEYS} --val-size=${VALUE_BYTES} --txn-ops=1`;

/** The arguments of `benchmark`, and the calls of one turn. */
const LOADS = {
  txn: { command: TXN, calls: 8000 },
  'paced-txn': { command: `${TXN} --rate=500`, calls: 2000 },
  put: { command: `put ${WRITTEN_KEYS} --val-size=256`, calls: 12_000 },
  get: { command: 'range /read/0', calls: 20_000 },
  page: { command: `range /read/ /read0 --limit=${PAGE_KEYS}`, calls: 2000 },
};
type Load = keyof typeof LOADS;

const OPTIONS = {
  servers: { type: 'string', default: SERVERS },
  loads: { type: 'string', default: Object.keys(LOADS).join() },
  connections: { type: 'string', default: '100' },
  turns: { type: 'string', default: '3' },
  rounds: { type: 'string', default: '1' },
  tls: { type: 'boolean', default: false },
} as const;

interface CallCpu {
  readonly allUs: number;
  readonly mainUs: number;
}

async function runTurn(cluster: SmallCluster, load: Load, connections: number): Promise<CallCpu> {
  const { command, calls } = LOADS[load];
  const flags = [`--conns=${connections}`, `--clients=${connections}`, `--total=${calls}`];
  const { cpuMs, mainThreadCpuMs } = cluster;
  await runEtcdBenchmark([...command.split(' '), ...cluster.clientFlags, ...flags]);
  return {
    allUs: (1000 * (cluster.cpuMs - cpuMs)) / calls,
    mainUs: (1000 * (cluster.mainThreadCpuMs - mainThreadCpuMs)) / calls,
  };
}

async function measureLoad(
  clusters: readonly SmallCluster[],
  load: Load,
  { connections, turns }: { readonly connections: number; readonly turns: number },
): Promise<void> {
  const runs = clusters.map((cluster) => ({ cluster, turns: [] as CallCpu[] }));
  for (const cluster of clusters) await runTurn(cluster, load, connections);
  for (let turn = 0; turn < turns; turn++)
    for (const one of shuffled(runs)) one.turns.push(await runTurn(one.cluster, load, connections));
  for (const { cluster, turns: measured } of runs) {
    const median = (figure: keyof CallCpu): number =>
      summarize(measured.map((cpu) => cpu[figure])).median;
    cluster.results.set(`${load}: µs of all threads`, median('allUs'));
    // Go's first thread has no job of its own.
    cluster.results.set(
      `${load}: µs of the main thread`,
      cluster.isEtcd ? undefined : median('mainUs'),
    );
    cluster.results.set(`${load}: MiB afterwards`, cluster.meanMemoryBytes / 2 ** 20);
  }
}

export async function run(args: readonly string[]): Promise<void> {
  const values = parseSuiteOptions(args, OPTIONS);
  const loads = chosen(values.loads, Object.keys(LOADS) as Load[]);
  const method = { connections: positive(values.connections), turns: positive(values.turns) };
  const options = {
    members: 1,
    keys: PAGE_KEYS,
    valueBytes: VALUE_BYTES,
    syncDelayMs: 0,
    hasTls: values.tls,
  };
  await printRounds(values.servers, positive(values.rounds), options, async (clusters) => {
    for (const cluster of clusters)
      for (let at = 0; at < PAGE_KEYS; at++) await cluster.put(`/read/${at}`);
    for (const load of loads) await measureLoad(clusters, load, method);
  });
}
