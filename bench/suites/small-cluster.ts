/** `npm run bench -- small-cluster`: what a small cluster costs. All servers run at once, and take short turns. */
import { BenchError } from '../bench-error.ts';
import { chosen, parseSuiteOptions, positive } from '../run/chosen.ts';
import { printRounds } from '../small-cluster/rounds.ts';
import { measureRound, SCENARIOS } from '../small-cluster/scenarios.ts';

const OPTIONS = {
  servers: { type: 'string', default: 'etcd,etcd-ts' },
  scenarios: { type: 'string', default: 'callers,light,idle,many' },
  members: { type: 'string', default: '3' },
  keys: { type: 'string', default: '5000' },
  'value-bytes': { type: 'string', default: '1000' },
  rate: { type: 'string', default: '20' },
  seconds: { type: 'string', default: '30' },
  rounds: { type: 'string', default: '3' },
  'sync-delay': { type: 'string', default: '0' },
  tls: { type: 'boolean', default: false },
} as const;

export async function run(args: readonly string[]): Promise<void> {
  const values = parseSuiteOptions(args, OPTIONS);
  const options = {
    scenarios: chosen(values.scenarios, SCENARIOS),
    members: positive(values.members),
    keys: positive(values.keys),
    valueBytes: positive(values['value-bytes']),
    rate: positive(values.rate),
    seconds: positive(values.seconds),
    syncDelayMs: Number(values['sync-delay']),
    hasTls: values.tls,
  };
  if (options.hasTls && options.scenarios.includes('restarts'))
    throw new BenchError('BENCH_OPTIONS', 'the scenario restarts does not support --tls');
  await printRounds(values.servers, positive(values.rounds), options, (clusters) =>
    measureRound(clusters, options),
  );
}
