/** `npm run bench -- usage`: the cost of `etcdutl-ts usage` to the leader, to one caller's puts, and to a compaction. */
import { setTimeout as pause } from 'node:timers/promises';
import { KVService, SpaceService } from '../../src/pb/index.ts';
import { BenchError } from '../bench-error.ts';
import { type Call, createCaller, repeat } from '../large-database/client.ts';
import { DataSet } from '../large-database/data-set.ts';
import { ConnectionGroup } from '../load/connection-group.ts';
import { LONG_STALL_MS } from '../load/control-client.ts';
import { parseSuiteOptions, positive } from '../run/chosen.ts';
import { measureClusters } from '../run/measured-cluster.ts';
import {
  peakResidentBytes,
  resetPeakResidentBytes,
  residentBytes,
} from '../run/process-metrics.ts';
import { parseEndpoint, startServer } from '../run/servers.ts';
import { tableText } from '../run/table.ts';
import { percentile } from '../statistics.ts';

const SERVER = { flags: [], tls: false, hasAuth: false, valueBytes: 0 };
const PREFIX_KEYS = 10_000;
const FILLERS = 10;
const VALUE_BYTES = 16;
const WINDOW_MS = 5000;
/** Lets a report begin before the compaction. */
const HEAD_START_MS = 100;
const MARK = { key: Buffer.from('mark'), value: Buffer.alloc(1000) };

const OPTIONS = {
  keys: { type: 'string', default: '1000000' },
  'sync-delay': { type: 'string', default: '5' },
  members: { type: 'string', default: '3' },
  rounds: { type: 'string', default: '3' },
} as const;

export async function run(args: readonly string[]): Promise<void> {
  const values = parseSuiteOptions(args, OPTIONS);
  const keys = positive(values.keys);
  const servers = await measureClusters(
    [
      () =>
        startServer('etcd-ts', {
          ...SERVER,
          members: positive(values.members),
          syncDelayMs: Number(values['sync-delay']),
        }),
    ],
    positive(values.rounds),
    async (cluster) => {
      const leader = await cluster.leader();
      const group = new ConnectionGroup([parseEndpoint(leader.endpoint)], Infinity, LONG_STALL_MS);
      try {
        return await measure(() => createCaller(group.connection(0)), leader.pid, keys);
      } finally {
        group.close();
      }
    },
  );
  const figures = Object.keys(servers[0]?.rounds[0] ?? {}).map((title) => ({
    title,
    digits: 1,
    of: (round: Record<string, number>) => round[title],
  }));
  console.log(tableText(`${keys} keys`, servers, figures));
}

async function measure(
  newCaller: () => Call,
  pid: number,
  keys: number,
): Promise<Record<string, number>> {
  const [writer, reporter] = [newCaller(), newCaller()];
  let sets = 0;
  const fill = async (call: Call): Promise<void> => {
    for (let set = sets++; set * PREFIX_KEYS < keys; set = sets++)
      await new DataSet(
        `/registry/kind-${set % 20}/namespace-${set}`,
        PREFIX_KEYS,
        VALUE_BYTES,
      ).fill(call);
  };
  await Promise.all(Array.from({ length: FILLERS }, () => fill(newCaller())));
  const p99Until = async (until: Promise<unknown>): Promise<number> => {
    const latencies: number[] = [];
    const put = async (): Promise<void> => {
      const startMs = performance.now();
      await writer(KVService.methods.Put, MARK);
      latencies.push(performance.now() - startMs);
    };
    if ((await repeat([writer], put, until)).failed > 0)
      throw new BenchError('BENCH_STATUS', 'a put failed');
    return percentile(Float64Array.from(latencies).sort(), 0.99);
  };
  await p99Until(pause(WINDOW_MS));
  const alone = await p99Until(pause(WINDOW_MS));
  const before = residentBytes(pid);
  resetPeakResidentBytes(pid);
  const reports = repeat(
    [reporter],
    (call) => call(SpaceService.methods.Usage, {}),
    pause(WINDOW_MS),
  );
  const beside = await p99Until(reports);
  const { failed, slowestMs } = await reports;
  if (failed > 0) throw new BenchError('BENCH_STATUS', 'a report failed');
  const startMs = performance.now();
  await reporter(SpaceService.methods.Usage, {});
  const reportMs = performance.now() - startMs;
  const riseBytes = peakResidentBytes(pid) - before;
  const compactBesidePuts = async (reporters: Call[]): Promise<number> => {
    const compaction = pause(HEAD_START_MS).then(() => timeCompaction(newCaller()));
    const reporting = repeat(reporters, (call) => call(SpaceService.methods.Usage, {}), compaction);
    await p99Until(reporting);
    if ((await reporting).failed > 0) throw new BenchError('BENCH_STATUS', 'a report failed');
    return compaction;
  };
  // Only the first compaction reads all rows.
  await timeCompaction(writer);
  return {
    'compaction, ms': await compactBesidePuts([]),
    'compaction beside reports, ms': await compactBesidePuts([reporter]),
    'report alone, ms': reportMs,
    'slowest beside puts, ms': slowestMs,
    'rise of RSS, MiB': riseBytes / 2 ** 20,
    'p99 of puts alone, ms': alone,
    'p99 beside reports, ms': beside,
  };
}

async function timeCompaction(call: Call): Promise<number> {
  const { header } = await call(KVService.methods.Put, MARK);
  const startMs = performance.now();
  await call(KVService.methods.Compact, { revision: header?.revision ?? 0, physical: true });
  return performance.now() - startMs;
}
