import { BenchError } from '../bench-error.ts';

export const SUITES = [
  'workloads',
  'bulk',
  'connection-threads',
  'distance',
  'etcd-tool',
  'fairness',
  'large-database',
  'plot',
  'small-cluster',
  'uneven',
  'usage',
] as const;
export type Suite = (typeof SUITES)[number];

/** Separates the suite's name, `workloads` if there is none, from its arguments. Throws BENCH_OPTIONS. */
export function splitSuite(argv: readonly string[]): { suite: Suite; args: readonly string[] } {
  const [name, ...args] = argv;
  if (name === undefined || name.startsWith('-')) return { suite: 'workloads', args: argv };
  const suite = SUITES.find((one) => one === name);
  if (suite !== undefined) return { suite, args };
  throw new BenchError('BENCH_OPTIONS', `no suite ${name}; there are ${SUITES.join(', ')}`);
}
