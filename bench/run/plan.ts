/** What a run consists of: workloads one after the other, each with options of its own. */
import { isRealSize, WORKLOADS } from '../workloads/index.ts';
import { LOGINS_MAX } from '../workloads/login.ts';
import { OBJECT_BYTES, OBJECTS_MAX } from '../workloads/registry.ts';
import type { RealSizeWorkload, Workload } from '../workloads/workload.ts';
import type { BenchOptions } from './bench-options.ts';
import { SCENARIO_FAULTS } from './scenarios/run-all-endpoints.ts';

export interface Step {
  readonly workload: Workload;
  /** What is not as the command line has it. */
  readonly change: Partial<BenchOptions>;
}

/** More keys are a matter of restarts. */
const START_KEYS_MAX = 10_000;

/** Users there have to be, and a few clients are many. */
function loginsOf({ total, warmUp }: BenchOptions): Partial<BenchOptions> {
  return {
    hasAuth: true,
    total: Math.min(total, LOGINS_MAX),
    warmUp: Math.min(warmUp, LOGINS_MAX / 10),
  };
}

/** A client for each connection; as many objects as a small cluster has. */
function kubernetesOf({ connections, total, warmUp }: BenchOptions): Partial<BenchOptions> {
  return {
    clients: connections,
    valueBytes: OBJECT_BYTES,
    total: Math.min(total, OBJECTS_MAX),
    warmUp: Math.min(warmUp, OBJECTS_MAX / 4),
  };
}

/** The usual 8 GiB cannot hold the data and history of the Kubernetes model. */
const REAL_SIZE_QUOTA = `--quota-backend-bytes=${128 * 2 ** 30}`;

function realSizeOf({ kind }: RealSizeWorkload, options: BenchOptions): Partial<BenchOptions> {
  return {
    members: kind === 'member-maintenance' ? 1 : Math.max(3, options.members),
    serverFlags: [REAL_SIZE_QUOTA, ...options.serverFlags],
  };
}

function changeOf(workload: Workload, options: BenchOptions): Partial<BenchOptions> {
  if (isRealSize(workload)) return realSizeOf(workload, options);
  const { kind } = workload;
  if (kind === 'all-endpoints') return { members: 3 };
  if (kind === 'login') return loginsOf(options);
  if (kind === 'start') return { keys: Math.min(options.keys, START_KEYS_MAX) };
  return kind === 'kubernetes' ? kubernetesOf(options) : {};
}

export function planOf(options: BenchOptions): Step[] {
  const steps = stepsOf(options).flatMap((step) =>
    variantsOf(step.workload, options).map((variant) => ({
      ...step,
      change: { ...step.change, ...variant },
    })),
  );
  return options.to.flatMap((role) =>
    role === 'all' ? steps : steps.map((step) => ({ ...step, change: { ...step.change, role } })),
  );
}

/** `all-endpoints` has a step for each scenario. */
function variantsOf({ kind }: Workload, options: BenchOptions): Partial<BenchOptions>[] {
  if (kind !== 'all-endpoints') return [{}];
  return options.scenarios.map((scenario) => ({ scenario, fault: SCENARIO_FAULTS[scenario] }));
}

function stepsOf(options: BenchOptions): Step[] {
  const workloads = options.workloads.flatMap((name) =>
    WORKLOADS.filter((workload) => workload.name === name),
  );
  return workloads.map((workload) => ({ workload, change: changeOf(workload, options) }));
}
