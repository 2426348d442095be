/** The last step of taking over a data directory: the database of etcd goes. */
import { FileError } from '../../base/ports/file-system.ts';
import type { Logger } from '../../base/ports/logger.ts';
import type { Scheduler } from '../../base/ports/scheduler.ts';
import type { EtcdDbFiles } from './etcd-db-files.ts';

export interface TakeoverCleanupPorts {
  /** The database of etcd; undefined in a data directory that was ours from the beginning. */
  readonly former?: EtcdDbFiles | undefined;
  /**
   * Resolves when the cluster knows this member, and all that was applied by then is on disk. That
   * includes everything that the log held at the start.
   */
  readonly checkpointed: () => Promise<void>;
  /** Called when nothing of that etcd is left, or nothing was. */
  readonly onTakenOver: () => void;
  readonly scheduler: Scheduler;
  readonly logger: Logger;
}

/** Removes the database of etcd once the member has come far enough not to need it any more. */
export class TakeoverCleanup {
  readonly #ports: TakeoverCleanupPorts;
  #isStopped = false;

  constructor(ports: TakeoverCleanupPorts) {
    this.#ports = ports;
  }

  start(): void {
    const { former, checkpointed, onTakenOver, scheduler, logger } = this.#ports;
    if (former === undefined) {
      onTakenOver();
      return;
    }
    checkpointed().then(
      () => scheduler.defer(() => this.#end(former)),
      // A disk that fails ends the member elsewhere.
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

  #end(former: EtcdDbFiles): void {
    if (this.#isStopped) return;
    try {
      former.remove();
    } catch (error) {
      if (!(error instanceof FileError)) throw error;
      return this.#ports.logger.warn(
        "failed to remove etcd's database file after importing it; the next start removes it",
        { error },
      );
    }
    this.#ports.onTakenOver();
  }
}
