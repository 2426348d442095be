/** The last step of an in-place migration: removing etcd's database files. */
import type { Logger } from '../../base/ports/logger.ts';
import type { Scheduler } from '../../base/ports/scheduler.ts';
import type { EtcdDbFiles } from './etcd-db-files.ts';

export interface TakeoverCleanupPorts {
  /** etcd's database files; undefined if the data directory has none. */
  readonly etcdDbFiles: EtcdDbFiles | undefined;
  /**
   * Resolves when this member has published itself, and everything applied by then is on disk. That
   * includes all entries that were in the WAL at startup.
   */
  readonly checkpointed: () => Promise<void>;
  /** Called after etcd's database files are removed, or immediately if there are none. */
  readonly onTakenOver: () => void;
  readonly scheduler: Scheduler;
  readonly logger: Logger;
  /** Called for a bug; a failed removal is only logged. */
  readonly fatal: (error: unknown) => void;
}

/** Removes etcd's database files once the member no longer needs them. */
export class TakeoverCleanup {
  readonly #ports: TakeoverCleanupPorts;
  #isStopped = false;

  constructor(ports: TakeoverCleanupPorts) {
    this.#ports = ports;
  }

  start(): void {
    const { etcdDbFiles, checkpointed, onTakenOver, scheduler, logger } = this.#ports;
    if (etcdDbFiles === undefined) {
      onTakenOver();
      return;
    }
    checkpointed().then(
      () => scheduler.defer(() => this.#removeFiles(etcdDbFiles)),
      // A disk failure is fatal to the member, and is handled elsewhere.
      (error: unknown) =>
        logger.warn(
          "failed to remove etcd's database file after importing it; the next start removes it",
          { error },
        ),
    );
  }

  /** Leaves the removal to the next start, if it is not done. */
  stop(): void {
    this.#isStopped = true;
  }

  #removeFiles(etcdDbFiles: EtcdDbFiles): void {
    if (this.#isStopped) return;
    etcdDbFiles.remove().then(() => {
      if (!this.#isStopped) this.#ports.onTakenOver();
    }, this.#ports.fatal);
  }
}
