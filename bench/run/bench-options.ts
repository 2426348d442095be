/** The options of all workloads, as `options.ts` parses them. */
import type { Endpoint } from '../load/connection-group.ts';
import type { Role } from './members.ts';
import type { RealSizeOptions } from './real-size.ts';
import type { AllEndpointsOptions } from './scenarios/run-all-endpoints.ts';
import type { CompactionOptions } from './scenarios/run-compaction.ts';
import type { RestartOptions } from './scenarios/run-restart.ts';
import type { SnapshotOptions } from './scenarios/run-snapshot.ts';
import type { WorkloadOptions } from './scenarios/run-workload.ts';
import type { ServerKind, TransportKind } from './servers.ts';

export interface BenchOptions
  extends WorkloadOptions,
    CompactionOptions,
    AllEndpointsOptions,
    RealSizeOptions,
    RestartOptions,
    SnapshotOptions {
  readonly workloads: readonly string[];
  readonly servers: readonly ServerKind[];
  /** Given to each server, besides its addresses and folder. */
  readonly serverFlags: readonly string[];
  /** Added to each fsync and fdatasync of each member. */
  readonly syncDelayMs: number;
  /** What the no-op workloads compare. */
  readonly transports: readonly TransportKind[];
  /** Of each server. */
  readonly members: number;
  /** Which members are loaded: everything is done to each of these, one after the other. */
  readonly to: readonly ('all' | Role)[];
  readonly tls: boolean;
  /** Servers have auth switched on, and requests are those of a user. */
  readonly hasAuth: boolean;
  readonly pin: boolean;
  readonly endpoint: Endpoint | undefined;
  readonly pid: number | undefined;
  readonly json: string | undefined;
}
