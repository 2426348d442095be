/** The types of the package's API. The build turns this file into a declaration file by itself. */
import type { FlagOptions } from './flag-options.ts';

/** The flags of `etcd-ts` in camel case, and `log`. */
export interface EtcdOptions extends FlagOptions {
  /** Receives each line of the server log, with its line feed. Without it, nothing is logged. */
  readonly log?: ((line: string) => void) | undefined;
}

/** The options that a cluster sets for each of its members. */
export type MemberIdentityOption =
  | 'name'
  | 'dataDir'
  | 'walDir'
  | 'forceNewCluster'
  | Extract<keyof FlagOptions, `${'listen' | 'advertise' | 'initialAdvertise'}${string}`>
  | Extract<keyof FlagOptions, `${'initialCluster' | 'discovery'}${string}`>;

export type ClusterOptions = Omit<EtcdOptions, MemberIdentityOption>;

export interface Etcd {
  /** Client URLs, such as `http://127.0.0.1:24379`. */
  readonly endpoints: string[];
  /**
   * Settles when everything has stopped. It rejects after a fatal error, such as a failed disk write,
   * which also stops everything. Ignoring it causes no unhandled rejection.
   */
  readonly closed: Promise<void>;
  /** Stops everything, removes the temporary data, and settles as {@link closed} does. */
  stop(): Promise<void>;
  [Symbol.asyncDispose](): Promise<void>;
}

export interface EtcdCluster extends Etcd {
  readonly members: readonly EtcdMember[];
  /** Waits for a leader that a quorum confirms. Rejects if there is none within the request timeout. */
  leader(): Promise<EtcdMember>;
}

export interface EtcdMember {
  readonly name: string;
  /** Client URLs, which stay the same across restarts. */
  readonly endpoints: string[];
  /** Shuts the member down cleanly, and keeps its data. Does nothing if it is stopped. */
  stop(): Promise<void>;
  /**
   * Stops the member as a crash would: its connections break, and it neither transfers leadership
   * nor flushes its backend. Keeps its data. Does nothing if it is stopped. During a start or a stop,
   * it acts as {@link stop}.
   */
  kill(): Promise<void>;
  /**
   * Restarts the member. Resolves when it serves clients, which takes a quorum. Rejects if it is
   * stopped before that. Does nothing if it is running.
   */
  start(): Promise<void>;
}
