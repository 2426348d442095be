/** All workloads, in the order in which they run by default. */
import { KEEP_ALIVE } from './keep-alive.ts';
import { LOGIN } from './login.ts';
import { NO_OP } from './no-op.ts';
import { UNARY_WORKLOADS } from './unary.ts';
import { WATCH_ONE_KEY } from './watch.ts';
import type {
  AllEndpointsWorkload,
  CompactionWorkload,
  KubernetesWorkload,
  RealSizeWorkload,
  RestartWorkload,
  SnapshotWorkload,
  StartWorkload,
  Workload,
} from './workload.ts';

const KUBERNETES: KubernetesWorkload = {
  kind: 'kubernetes',
  name: 'kubernetes',
  about: 'what a kube-apiserver does: guarded writes of 1 KiB, lists, watches, leases',
  unit: 'requests',
};

const COMPACTION: CompactionWorkload = {
  kind: 'compaction',
  name: 'compaction',
  about: 'compaction of --revisions revisions under --pace requests per second',
  unit: 'revisions',
};

const RESTART: RestartWorkload = {
  kind: 'restart',
  name: 'restart',
  about: 'start on --keys keys, after a stop and after kill -9: time until a read is answered',
  unit: 'restarts',
};

const START: StartWorkload = {
  kind: 'start',
  name: 'start',
  about: 'start on an empty folder, and on up to 10000 keys: time until a put',
  unit: 'starts',
};

const SNAPSHOT: SnapshotWorkload = {
  kind: 'snapshot',
  name: 'snapshot',
  about: 'snapshots of --keys keys under puts, paced (--pace) and in a closed loop',
  unit: 'snapshots',
};

const ALL_ENDPOINTS: AllEndpointsWorkload = {
  kind: 'all-endpoints',
  name: 'all-endpoints',
  about: "3 members in each of --scenarios: what etcd's Go client with all endpoints sees",
  unit: 'requests',
};

function realSize(kind: RealSizeWorkload['kind'], about: string): RealSizeWorkload {
  return { kind, name: kind, about, unit: 'writes' };
}

/** They write gigabytes, so they run only when they are named. */
export const REAL_SIZE_WORKLOADS: readonly RealSizeWorkload[] = [
  realSize(
    'cluster-maintenance',
    '3 members, 8 GB: replacement, rolling restart, snapshot, restore',
  ),
  realSize('member-maintenance', '1 member, 30 GB: restart, snapshot, compaction, defrag'),
  realSize('kubernetes-model', '3 members under the load of a Kubernetes cluster of --nodes nodes'),
];

export function isRealSize(workload: Workload): workload is RealSizeWorkload {
  return REAL_SIZE_WORKLOADS.some(({ kind }) => kind === workload.kind);
}

/** False for the workloads that write gigabytes or need root. */
export function runsByDefault(workload: Workload): boolean {
  return !isRealSize(workload) && workload !== ALL_ENDPOINTS;
}

export const WORKLOADS: readonly Workload[] = [
  NO_OP,
  ...UNARY_WORKLOADS,
  KEEP_ALIVE,
  LOGIN,
  KUBERNETES,
  WATCH_ONE_KEY,
  COMPACTION,
  START,
  RESTART,
  SNAPSHOT,
  ALL_ENDPOINTS,
  ...REAL_SIZE_WORKLOADS,
];
