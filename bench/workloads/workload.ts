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
  /** That one request of the range workloads reads. */
  readonly rangeKeys: number;
  /** Connections and streams that the memory workloads hold open. */
  readonly idleConnections: number;
  readonly watchStreams: number;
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
  /** What one operation, or one thing held, is, in the plural. */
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

/** Many things held open, at rest, in a server's memory. */
export interface MemoryWorkload extends Described {
  readonly kind: 'memory';
  prepare(options: LoadOptions): Holding;
}

export interface Holding {
  /** How many things, on how many connections. */
  readonly count: number;
  readonly connections: number;
  /** Opens them, on a store without keys. */
  open(endpoints: readonly Endpoint[]): Promise<HoldingSession>;
}

export interface HoldingSession {
  /** Throws BenchError unless every one of the things still works. */
  verify(): Promise<void>;
  close(): void;
}

/** The leader of a cluster dies, again and again, under a steady load. */
export interface FailoverWorkload extends Described {
  readonly kind: 'failover';
}

/** Leases are kept alive on a machine that has too much to do. */
export interface StarvedLeasesWorkload extends Described {
  readonly kind: 'starved-leases';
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

/** One thing after the other that stalls servers, under a steady load. */
export interface StallsWorkload extends Described {
  readonly kind: 'stalls';
}

/** Watchers that begin at an old revision, under puts. */
export interface CatchUpWorkload extends Described {
  readonly kind: 'catch-up';
}

/** Kubernetes' object sizes and data volumes. Each kind has its own sizes and number of members. */
export interface RealSizeWorkload extends Described {
  readonly kind:
    | 'cluster-recovery'
    | 'absent-member'
    | 'large-member'
    | 'member-maintenance'
    | 'kubernetes-model';
}

/** How long a cluster leaves its clients waiting: during maintenance, or when a member fails. */
export interface AvailabilityWorkload extends Described {
  readonly kind: 'pauses' | 'faults' | 'all-endpoints';
}

export type Workload =
  | AvailabilityWorkload
  | LoadWorkload
  | KubernetesWorkload
  | MemoryWorkload
  | CompactionWorkload
  | FailoverWorkload
  | StarvedLeasesWorkload
  | RestartWorkload
  | StartWorkload
  | SnapshotWorkload
  | StallsWorkload
  | CatchUpWorkload
  | RealSizeWorkload;
