import type { Endpoint } from '../load/connection-group.ts';
import type { Latencies } from '../load/latencies.ts';

/** How large a load is; the same for every server. */
export interface LoadOptions {
  readonly connections: number;
  /** Each has one request in flight at a time, on a connection that others share or not. */
  readonly clients: number;
  /** Keys that are there before the load. */
  readonly keys: number;
  readonly keyBytes: number;
  readonly valueBytes: number;
  readonly watchers: number;
  /** The number of keys that a request of `range-many` reads. */
  readonly rangeKeys: number;
}

export interface RunResult {
  readonly operations: number;
  /** Acknowledged writes: by so much has the revision grown. */
  readonly writes: number;
}

/** A workload at work on one server, its connections open. */
export interface WorkloadSession {
  /**
   * Does about `operations` operations, each with its latency in `latencies` (of a warm-up: none).
   * Throws BenchError unless every answer is right.
   */
  run(operations: number, latencies?: Latencies): Promise<RunResult>;
  close(): void;
}

/** Connects to a server that has the keys, and prepares there what else the load needs. */
export type OpenSession = (endpoints: readonly Endpoint[]) => Promise<WorkloadSession>;

interface Described {
  readonly name: string;
  readonly about: string;
  /** What one operation is, in the plural. */
  readonly unit: string;
}

/**
 * As many operations as the server takes: on a store, on one that has users, or on a server of the
 * no-op method.
 */
export interface LoadWorkload extends Described {
  readonly kind: 'store' | 'login' | 'no-op';
  /** Encodes the requests, once for all servers. */
  prepare(options: LoadOptions): OpenSession;
}

/** What a kube-apiserver asks of a store, one kind of request after the other. */
export interface KubernetesWorkload extends Described {
  readonly kind: 'kubernetes';
}

/** A long history is removed under a steady load. */
export interface CompactionWorkload extends Described {
  readonly kind: 'compaction';
}

/** A server with all keys stops, or is killed, and starts again on its data. */
export interface RestartWorkload extends Described {
  readonly kind: 'restart';
}

/** A server starts on no keys, and on some. */
export interface StartWorkload extends Described {
  readonly kind: 'start';
}

/** Snapshots are taken of a server with all keys, under puts. */
export interface SnapshotWorkload extends Described {
  readonly kind: 'snapshot';
}

/** Kubernetes' object sizes and data volumes. Each kind has its own sizes and number of members. */
export interface RealSizeWorkload extends Described {
  readonly kind: 'cluster-maintenance' | 'member-maintenance' | 'kubernetes-model';
}

/** What etcd's Go client sees when one of three members fails. */
export interface AllEndpointsWorkload extends Described {
  readonly kind: 'all-endpoints';
}

export type Workload =
  | AllEndpointsWorkload
  | LoadWorkload
  | KubernetesWorkload
  | CompactionWorkload
  | RestartWorkload
  | StartWorkload
  | SnapshotWorkload
  | RealSizeWorkload;
