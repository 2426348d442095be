/** What can be asked for, and what is done unless it is. */
import yargs from 'yargs';
import { BenchError } from '../bench-error.ts';
import { WORKLOADS } from '../workloads/index.ts';
import { SCENARIOS } from './scenarios/run-all-endpoints.ts';
import { SUITES } from './suite-names.ts';

const COLUMNS = 100;
const NAME_WIDTH = 20;
const USAGE = [
  '$0 [suite] [options]',
  '',
  `Suites: ${SUITES.join(', ')}.`,
  '',
  'The options below are those of the default suite, workloads, which loads etcd and etcd-ts in turn.',
].join('\n');
const EPILOGUE = [
  'Workloads:',
  ...WORKLOADS.map(({ name, about }) => `  ${name.padEnd(NAME_WIDTH)}${about}`),
  '',
  'Servers: etcd is the real one, from ETCD_BIN_DIR or the PATH; etcd-ts is the one built here;',
  'trivial answers without doing anything, to show what the load itself costs. The no-op workload',
  'needs no store: it compares transports, of etcd-ts, grpc-js, node-http2 and trivial.',
  '',
  'Every server is started in a fresh folder with default flags and the quota at 8 GiB; rounds',
  'alternate in order. Any status but OK, any wrong answer and any wrong final revision end the run.',
  'See bench/README.md.',
].join('\n');

/** Parses the arguments. Throws BENCH_OPTIONS. `--help` prints and ends the process. */
export function parseCommandLine(argv: readonly string[]) {
  return yargs([...argv])
    .scriptName('npm run bench --')
    .usage(USAGE)
    .options({
      workloads: {
        type: 'string',
        defaultDescription: 'all that are listed before all-endpoints',
        describe: 'which, in which order',
      },
      servers: { type: 'string', default: 'etcd,etcd-ts', describe: 'the first one is the base' },
      transports: {
        type: 'string',
        default: 'grpc-js,etcd-ts',
        describe: 'what no-op compares',
      },
      tls: { type: 'boolean', default: false, describe: 'servers and load speak TLS' },
      auth: { type: 'boolean', default: false, describe: 'servers ask who calls, and look it up' },
      total: { type: 'number', default: 100_000, describe: 'operations per measured window' },
      'warm-up': { type: 'number', default: 20_000, describe: 'operations before each window' },
      rounds: { type: 'number', default: 3, describe: 'measured windows per server' },
      'settle-ms': { type: 'number', default: 300, describe: 'idle time around each window' },
      members: { type: 'number', default: 1, describe: 'of each server: a cluster' },
      to: {
        type: 'string',
        default: 'all',
        describe: 'which members are loaded: all in turn, leader, follower, or several of these',
      },
      first: {
        type: 'number',
        describe: 'operations right after the start of a server, measured apart',
      },
      revisions: { type: 'number', default: 1_000_000, describe: 'history of compaction' },
      pace: { type: 'number', default: 2000, describe: 'paced requests per second' },
      scenarios: { type: 'string', default: SCENARIOS.join(), describe: 'of all-endpoints' },
      'fault-ms': {
        type: 'number',
        default: 12_000,
        describe: 'length of a fault in all-endpoints',
      },
      parallel: {
        type: 'number',
        default: 1,
        describe: 'concurrent trials per server in all-endpoints; with 1, the servers take turns',
      },
      proxy: {
        type: 'boolean',
        default: false,
        describe: "all-endpoints goes through each server's gRPC proxy",
      },
      'phase-ms': {
        type: 'number',
        alias: 'snapshot-ms',
        default: 5000,
        describe: 'length of snapshots and other phases under a steady load',
      },
      conns: { type: 'number', default: 10, describe: 'connections' },
      streams: { type: 'number', default: 10, describe: 'requests in flight per connection' },
      clients: {
        type: 'number',
        defaultDescription: 'conns x streams',
        describe: 'requests in flight on all connections',
      },
      keys: { type: 'number', default: 100_000, describe: 'present keys; as many requests' },
      'key-size': { type: 'number', default: 32, describe: 'bytes of a key' },
      'value-size': { type: 'number', default: 256, describe: 'bytes of a value' },
      'range-keys': { type: 'number', default: 100, describe: 'keys of one range' },
      watchers: { type: 'number', default: 100, describe: 'of watch-one-key' },
      'idle-ms': { type: 'number', default: 10_000, describe: 'rest before memory is read' },
      nodes: {
        type: 'number',
        defaultDescription: '5000',
        describe: 'of kubernetes-model, which this selects unless --workloads is given',
      },
      'data-scale': {
        type: 'number',
        default: 1,
        describe: 'multiplies the stored data of the real-size workloads',
      },
      'rate-scale': {
        type: 'number',
        default: 1,
        describe: 'multiplies the fixed rates of the real-size workloads',
      },
      'object-size': {
        type: 'number',
        describe:
          'bytes of a value in all-endpoints and the real-size workloads, except kubernetes-model',
      },
      'compaction-interval-ms': {
        type: 'number',
        defaultDescription: '300000',
        describe: 'time between two compactions in kubernetes-model',
      },
      'duration-ms': {
        type: 'number',
        defaultDescription: '2.2 compaction intervals',
        describe: 'length of the steady load of kubernetes-model',
      },
      'server-flags': { type: 'string', default: '', describe: 'of both servers' },
      'sync-delay': {
        type: 'number',
        default: 0,
        describe: 'milliseconds added to each disk sync of both servers; needs strace',
      },
      pin: { type: 'boolean', default: false, describe: 'server on core 0, load on core 1' },
      endpoint: { type: 'string', describe: 'load this running server, host:port, instead' },
      pid: { type: 'number', describe: 'process of --endpoint, for CPU and memory' },
      json: { type: 'string', describe: 'write all figures to this file' },
    } as const)
    .epilogue(EPILOGUE)
    .wrap(COLUMNS)
    .version(false)
    .strict()
    .exitProcess(true)
    .fail((message: string | null, error: Error | undefined) => {
      throw error ?? new BenchError('BENCH_OPTIONS', message ?? 'bad command line');
    })
    .parseSync();
}
