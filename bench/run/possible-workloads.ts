/** Which workloads can be had from which servers. */
import type { Workload } from '../workloads/workload.ts';

/** What may be true of the servers that are asked for. */
export interface Circumstances {
  /** They run already, and are somebody else's. */
  readonly running: boolean;
  /** They do, and their process is not known. */
  readonly unknown: boolean;
  /** One of them is the trivial one. */
  readonly trivial: boolean;
  /** They have several members. */
  readonly cluster: boolean;
  /** One member alone is loaded. */
  readonly oneLoaded: boolean;
  /** They are pinned to one CPU. */
  readonly pinned: boolean;
  readonly tls: boolean;
  readonly auth: boolean;
}

type Obstacle = keyof Circumstances;

const REAL_SIZE: readonly Obstacle[] = ['running', 'trivial', 'oneLoaded', 'pinned', 'auth'];

/** What stands against each kind of workload. */
const OBSTACLES: Readonly<Record<Workload['kind'], readonly Obstacle[]>> = {
  store: [],
  login: ['running', 'trivial'],
  // Keys of /registry/ may be those of a cluster.
  kubernetes: ['running', 'trivial'],
  // A store has no no-op method, and what has it speaks plain text.
  'no-op': ['running', 'cluster', 'oneLoaded', 'tls', 'auth'],
  snapshot: ['unknown', 'cluster', 'oneLoaded', 'auth'],
  start: ['running', 'cluster', 'oneLoaded', 'auth'],
  restart: ['running', 'cluster', 'oneLoaded', 'auth'],
  // It would compact the history of somebody else's server.
  compaction: ['running', 'oneLoaded', 'auth'],
  'all-endpoints': REAL_SIZE,
  'cluster-maintenance': REAL_SIZE,
  'member-maintenance': [...REAL_SIZE, 'cluster'],
  'kubernetes-model': REAL_SIZE,
};

export function isPossible(kind: Workload['kind'], circumstances: Circumstances): boolean {
  return !OBSTACLES[kind].some((obstacle) => circumstances[obstacle]);
}
