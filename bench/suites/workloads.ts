/** `npm run bench` without a suite's name: loads etcd and etcd-ts in turn and prints how they compare. */
import { writeFileSync } from 'node:fs';
import { onServerCore } from '../run/affinity.ts';
import type { BenchOptions } from '../run/bench-options.ts';
import { parseOptions } from '../run/options.ts';
import { planOf, type Step } from '../run/plan.ts';
import {
  conditionsText,
  describeMachine,
  machineText,
  type Result,
  resultText,
} from '../run/report.ts';
import { runAllEndpoints } from '../run/scenarios/run-all-endpoints.ts';
import { runClusterMaintenance } from '../run/scenarios/run-cluster-maintenance.ts';
import { runCompaction } from '../run/scenarios/run-compaction.ts';
import { runKubernetes } from '../run/scenarios/run-kubernetes.ts';
import { runKubernetesModel } from '../run/scenarios/run-kubernetes-model.ts';
import { runMemberMaintenance } from '../run/scenarios/run-member-maintenance.ts';
import { runRestart } from '../run/scenarios/run-restart.ts';
import { runSnapshot } from '../run/scenarios/run-snapshot.ts';
import { runStart } from '../run/scenarios/run-start.ts';
import { runWorkload } from '../run/scenarios/run-workload.ts';
import { runningServer, type Server, startServer, startTransport } from '../run/servers.ts';
import type { AllEndpointsWorkload, RealSizeWorkload, Workload } from '../workloads/workload.ts';

/** Servers to be stopped when we are. */
const running = new Set<Server>();
/** Settles when no server is starting. A server can be stopped only after that. */
let started: Promise<unknown> = Promise.resolve();

/** The workloads that are defined by the options alone. */
const RUNS = {
  'all-endpoints': runAllEndpoints,
  'cluster-maintenance': runClusterMaintenance,
  'member-maintenance': runMemberMaintenance,
  'kubernetes-model': runKubernetesModel,
} satisfies Record<(AllEndpointsWorkload | RealSizeWorkload)['kind'], unknown>;

export async function run(args: readonly string[]): Promise<void> {
  stopOn('SIGINT');
  stopOn('SIGTERM');
  const options = parseOptions(args);
  const machine = describeMachine();
  console.log(machineText(machine, options.pin));
  const results: (Result & Omit<Step, 'workload'>)[] = [];
  let said = '';
  for (const { workload, ...step } of planOf(options)) {
    const own = { ...options, ...step.change };
    const text = conditionsText(workload, own);
    if (text !== said) console.log(`\n${text}`);
    said = text;
    const result = await resultOf(workload, own);
    results.push({ ...result, ...step });
    console.log(`\n${resultText(result)}`);
    if (options.json === undefined) continue;
    // After each workload: a later one may fail.
    const document = { takenAt: new Date().toISOString(), machine, options, results };
    writeFileSync(options.json, `${JSON.stringify(document, undefined, 2)}\n`);
  }
}

async function resultOf(workload: Workload, options: BenchOptions): Promise<Result> {
  const starts = startsOf(workload, options);
  switch (workload.kind) {
    case 'kubernetes':
      return runKubernetes(workload, options, starts);
    case 'compaction':
      return runCompaction(workload, options, starts);
    case 'start':
      return runStart(workload, options, starts);
    case 'restart':
      return runRestart(workload, options, starts);
    case 'snapshot':
      return runSnapshot(workload, options, starts);
    case 'store':
    case 'login':
    case 'no-op':
      return runWorkload(workload, options, starts);
    default:
      return RUNS[workload.kind](options, starts);
  }
}

function startsOf(workload: Workload, options: BenchOptions): (() => Promise<Server>)[] {
  const { endpoint, pid, pin, servers, serverFlags: flags, transports } = options;
  if (endpoint !== undefined) return [() => remembered(runningServer(endpoint, pid))];
  const starts =
    workload.kind === 'no-op'
      ? transports.map((kind) => () => remembered(startTransport(kind)))
      : servers.map((kind) => () => remembered(startServer(kind, { ...options, flags })));
  return pin ? starts.map((start) => () => onServerCore(start)) : starts;
}

async function remembered(starting: Promise<Server>): Promise<Server> {
  started = Promise.allSettled([started, starting]).then(() => undefined);
  const server = await starting;
  const entry: Server = {
    ...server,
    async dispose() {
      running.delete(entry);
      await server.dispose();
    },
  };
  running.add(entry);
  return entry;
}

function stopOn(signal: NodeJS.Signals): void {
  process.once(signal, () => {
    void started
      .then(() => Promise.all([...running].map((server) => server.dispose())))
      .then(() => process.exit(1));
  });
}
