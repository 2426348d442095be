/** `npm run bench -- [SUITE] [OPTIONS]`: runs one suite, by default `workloads`. */
import { BenchError } from './bench-error.ts';
import { type Suite, splitSuite } from './run/suite-names.ts';

/** Only the chosen suite is loaded, so that the others add nothing to the load generator's heap. */
const MODULES: Record<
  Suite,
  () => Promise<{ run(args: readonly string[]): Promise<void> | void }>
> = {
  workloads: () => import('./suites/workloads.ts'),
  bulk: () => import('./suites/bulk.ts'),
  'connection-threads': () => import('./suites/connection-threads.ts'),
  distance: () => import('./suites/distance.ts'),
  'etcd-tool': () => import('./suites/etcd-tool.ts'),
  fairness: () => import('./suites/fairness.ts'),
  'large-database': () => import('./suites/large-database.ts'),
  plot: () => import('./suites/plot.ts'),
  'small-cluster': () => import('./suites/small-cluster.ts'),
  uneven: () => import('./suites/uneven.ts'),
  usage: () => import('./suites/usage.ts'),
};

try {
  const { suite, args } = splitSuite(process.argv.slice(2));
  await (await MODULES[suite]()).run(args);
} catch (error) {
  if (!(error instanceof BenchError)) throw error;
  console.error(`${error.code}: ${error.message}`);
  // A load that failed midway may have left timers, which would keep the process alive.
  process.exit(1);
}
