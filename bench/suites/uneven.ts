/** `npm run bench -- uneven`: the server's CPU time for uneven requests, at 1 and 10 times their size. */
import { chosen, parseSuiteOptions } from '../run/chosen.ts';
import { startServer } from '../run/servers.ts';
import { auth, leases, locks, watches } from '../uneven/coordination.ts';
import { hotKey, randomKeys, skewedValues } from '../uneven/keys.ts';
import { Trial } from '../uneven/trial.ts';

const SCENARIOS = { randomKeys, skewedValues, hotKey, leases, watches, locks, auth };
const SERVER = {
  members: 1,
  flags: ['--bcrypt-cost=4'],
  tls: false,
  hasAuth: false,
  valueBytes: 0,
};

const OPTIONS = {
  scenarios: { type: 'string', default: Object.keys(SCENARIOS).join() },
  servers: { type: 'string', default: 'etcd,etcd-ts' },
  scales: { type: 'string', default: '1,10' },
} as const;

function printRow(name: string, cells: readonly string[]): void {
  console.log(name.padEnd(60) + cells.map((cell) => cell.padStart(13)).join(''));
}

export async function run(args: readonly string[]): Promise<void> {
  const values = parseSuiteOptions(args, OPTIONS);
  const runs = chosen(values.servers, ['etcd', 'etcd-ts']).flatMap((kind) =>
    chosen(values.scales, ['1', '10', '100']).map((scale) => ({ kind, scale })),
  );
  printRow(
    'CPU time in ms',
    runs.map(({ kind, scale }) => `${kind} ${scale}x`),
  );
  for (const name of chosen(
    values.scenarios,
    Object.keys(SCENARIOS) as (keyof typeof SCENARIOS)[],
  )) {
    const rows = new Map<string, string[]>();
    for (const { kind, scale } of runs) {
      const server = await startServer(kind, SERVER);
      const trial = new Trial(server);
      try {
        await SCENARIOS[name](trial, Number(scale));
      } finally {
        trial.close();
        await server.dispose();
      }
      for (const [step, ms] of trial.cpuMs)
        rows.set(step, [...(rows.get(step) ?? []), ms.toFixed(0)]);
    }
    for (const [step, cells] of rows) printRow(`${name}: ${step}`, cells);
  }
}
