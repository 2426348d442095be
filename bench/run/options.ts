/** The command line. */
import { BenchError } from '../bench-error.ts';
import { runsByDefault, WORKLOADS } from '../workloads/index.ts';
import type { BenchOptions } from './bench-options.ts';
import { parseCommandLine } from './command-line.ts';
import { ROLES } from './members.ts';
import { checkOptions, checkServers } from './option-checks.ts';
import { type Circumstances, isPossible } from './possible-workloads.ts';
import { SCENARIOS } from './scenarios/run-all-endpoints.ts';
import { parseEndpoint, SERVER_KINDS, TRANSPORT_KINDS } from './servers.ts';

type Given = ReturnType<typeof parseCommandLine>;

const NODES_DEFAULT = 5000;
const NAMES = WORKLOADS.map((workload) => workload.name);

/** Parses the arguments. Throws BENCH_OPTIONS. `--help` prints and ends the process. */
export function parseOptions(argv: readonly string[]): BenchOptions {
  const given = parseCommandLine(argv);
  const options: BenchOptions = {
    workloads: workloadsOf(given),
    servers: list(given.servers, SERVER_KINDS, 'server'),
    serverFlags: given['server-flags'].split(/\s+/).filter((flag) => flag !== ''),
    transports: list(given.transports, TRANSPORT_KINDS, 'transport'),
    connections: given.conns,
    clients: given.clients ?? given.conns * given.streams,
    keys: given.keys,
    keyBytes: given['key-size'],
    valueBytes: given['value-size'],
    rangeKeys: given['range-keys'],
    watchers: given.watchers,
    idleMs: given['idle-ms'],
    total: given.total,
    warmUp: given['warm-up'],
    rounds: given.rounds,
    revisions: given.revisions,
    pace: given.pace,
    scenarios: list(given.scenarios, SCENARIOS, 'scenario'),
    faultMs: given['fault-ms'],
    parallel: given.parallel,
    proxy: given.proxy,
    syncDelayMs: given['sync-delay'],
    phaseMs: given['phase-ms'],
    nodes: given.nodes ?? NODES_DEFAULT,
    dataScale: given['data-scale'],
    rateScale: given['rate-scale'],
    objectBytes: given['object-size'],
    compactionIntervalMs: given['compaction-interval-ms'],
    durationMs: given['duration-ms'],
    members: given.members,
    to: list(given.to, ['all', ...ROLES], 'choice of members'),
    first: given.first,
    tls: given.tls,
    hasAuth: given.auth,
    settleMs: given['settle-ms'],
    pin: given.pin,
    endpoint: given.endpoint === undefined ? undefined : parseEndpoint(given.endpoint),
    pid: given.pid,
    json: given.json,
  };
  checkOptions(options);
  checkServers(options);
  return options;
}

/** By default, all workloads that the chosen servers can run. */
function workloadsOf(given: Given): readonly string[] {
  const circumstances = circumstancesOf(given);
  const possible = WORKLOADS.filter(({ kind }) => isPossible(kind, circumstances));
  const named = given.workloads ?? (given.nodes === undefined ? undefined : 'kubernetes-model');
  if (named === undefined) return possible.filter(runsByDefault).map(({ name }) => name);
  const asked = list(named, NAMES, 'workload');
  const impossible = asked.find((name) => !possible.some((one) => one.name === name));
  if (impossible === undefined) return asked;
  throw new BenchError('BENCH_OPTIONS', `${impossible} is not to be had from such a server`);
}

function circumstancesOf(given: Given): Circumstances {
  const { endpoint, pid, pin, members, servers, to, tls, auth } = given;
  return {
    running: endpoint !== undefined,
    unknown: endpoint !== undefined && pid === undefined,
    trivial: servers.includes('trivial'),
    cluster: members > 1,
    oneLoaded: to !== 'all',
    pinned: pin,
    tls,
    auth,
  };
}

function list<T extends string>(text: string, known: readonly T[], what: string): T[] {
  return text.split(',').map((name) => {
    const found = known.find((one) => one === name);
    if (found !== undefined) return found;
    throw new BenchError('BENCH_OPTIONS', `no ${what} ${name}; there are ${known.join(', ')}`);
  });
}
