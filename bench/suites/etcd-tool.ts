/** `npm run bench -- etcd-tool`: puts on three members, measured by etcd's own `benchmark` from the PATH. */
import { parseSuiteOptions } from '../run/chosen.ts';
import { runEtcdBenchmark } from '../run/etcd-benchmark.ts';
import { interleavedRounds } from '../run/interleaved-rounds.ts';
import { type Server, startServer } from '../run/servers.ts';
import { tableText } from '../run/table.ts';

const WARM_UP = { clients: 100, conns: 10, total: 10_000 };
const LOADS = [
  { clients: 1, conns: 1, total: 1500 },
  { clients: 16, conns: 16, total: 5000 },
  { clients: 1000, conns: 100, total: 20_000 },
];
const KEYS = ['--key-size=32', '--key-space-size=10000', '--val-size=1024'];

const OPTIONS = {
  rounds: { type: 'string', default: '3' },
  'sync-delay': { type: 'string', default: '0' },
} as const;

function put(
  { endpoints }: Server,
  load: typeof WARM_UP,
): Promise<{ rate: number; p99Ms: number }> {
  const flags = Object.entries(load).map(([name, value]) => `--${name}=${value}`);
  const to = `--endpoints=${endpoints.map(({ host, port }) => `${host}:${port}`).join()}`;
  return runEtcdBenchmark(['put', to, ...KEYS, ...flags]);
}

export async function run(args: readonly string[]): Promise<void> {
  const values = parseSuiteOptions(args, OPTIONS);
  const syncDelayMs = Number(values['sync-delay']);
  const options = { members: 3, flags: [], tls: false, hasAuth: false, valueBytes: 0, syncDelayMs };
  const starts = (['etcd', 'etcd-ts'] as const).map((kind) => () => startServer(kind, options));
  for (const load of LOADS) {
    const servers = await interleavedRounds(starts, {
      rounds: Number(values.rounds),
      prepare: (server) => put(server, WARM_UP),
      measure: (server) => put(server, load),
    });
    console.log(
      tableText(`${load.clients} clients, ${syncDelayMs} ms added to each sync`, servers, [
        { title: 'puts per second', digits: 0, of: ({ rate }) => rate },
        { title: 'p99, ms', digits: 1, of: ({ p99Ms }) => p99Ms },
      ]),
    );
  }
}
