/** What a run consists of: workloads one after the other, each with options of its own. */
import { isRealSize, WORKLOADS } from '../workloads/index.ts';
import { LOGINS_MAX } from '../workloads/login.ts';
import { OFFICIAL_WORKLOADS } from '../workloads/official.ts';
import { OBJECT_BYTES, OBJECTS_MAX } from '../workloads/registry.ts';
import type { RealSizeWorkload, Workload } from '../workloads/workload.ts';
import { checkOptions } from './option-checks.ts';
import type { BenchOptions } from './options.ts';
import { SCENARIO_FAULTS } from './run-all-endpoints.ts';
import { STARVED_LEASES } from './run-starved-leases.ts';
import { SERIES } from './series.ts';

/** Where a step stands in a series. */
export interface Point {
  readonly series: string;
  readonly value: number;
}

export interface Step {
  readonly workload: Workload;
  /** What is not as the command line has it. */
  readonly change: Partial<BenchOptions>;
  readonly point?: Point;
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
    members:
      kind === 'large-member' || kind === 'member-maintenance' ? 1 : Math.max(3, options.members),
    serverFlags: [REAL_SIZE_QUOTA, ...options.serverFlags],
  };
}

function changeOf(workload: Workload, options: BenchOptions): Partial<BenchOptions> {
  if (isRealSize(workload)) return realSizeOf(workload, options);
  const { kind } = workload;
  if (kind === 'faults' || kind === 'all-endpoints') return { members: 3 };
  if (kind === 'pauses') return { members: Math.max(3, options.members) };
  if (kind === 'login') return loginsOf(options);
  if (kind === 'starved-leases') return { clients: STARVED_LEASES, connections: STARVED_LEASES };
  if (kind === 'start') return { keys: Math.min(options.keys, START_KEYS_MAX) };
  return kind === 'kubernetes' ? kubernetesOf(options) : {};
}

/** Throws BENCH_OPTIONS for a point that cannot be. */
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

/** A workload with faults has a step for each. */
function variantsOf({ kind }: Workload, options: BenchOptions): Partial<BenchOptions>[] {
  if (kind === 'faults') return options.faults.map((fault) => ({ fault }));
  if (kind !== 'all-endpoints') return [{}];
  return options.scenarios.map((scenario) => ({ scenario, fault: SCENARIO_FAULTS[scenario] }));
}

function stepsOf(options: BenchOptions): Step[] {
  if (options.official) {
    const asked = OFFICIAL_WORKLOADS.filter(({ workload }) =>
      options.workloads.includes(workload.name),
    );
    return asked.map(({ workload, parameters }) => {
      const { total } = parameters;
      return { workload, change: { ...parameters, warmUp: Math.min(options.warmUp, total / 5) } };
    });
  }
  const workloads = options.workloads.flatMap((name) =>
    WORKLOADS.filter((workload) => workload.name === name),
  );
  const series = SERIES.find(({ name }) => name === options.series);
  if (series === undefined) {
    return workloads.map((workload) => ({ workload, change: changeOf(workload, options) }));
  }
  return workloads.flatMap((workload) =>
    options.points.map((value) => {
      const varied = series.at(value, options);
      const change = { ...varied, ...changeOf(workload, { ...options, ...varied }) };
      checkOptions({ ...options, ...change });
      return { workload, change, point: { series: series.name, value } };
    }),
  );
}
