/** Keeps the checkpoint of the key index up to date, with a small share of the main thread. */
import type { Logger } from '../../../base/ports/logger.ts';
import type { MemberView } from '../member-view.ts';
import type { PeriodicTask, PeriodicTasks } from './periodic-tasks.ts';

const CHECK_INTERVAL_MS = 30_000;
/** The pause after a checkpoint, for each of its revisions: about seven times its CPU time. */
const PAUSE_MS_PER_RECORD = 0.02;

export interface IndexCheckpointsPorts {
  readonly member: { readonly store: Pick<MemberView['store'], 'updateCheckpoint'> };
  readonly periodic: PeriodicTasks;
  readonly logger: Logger;
}

export class IndexCheckpoints implements PeriodicTask {
  readonly purpose = 'write a checkpoint of the key index';
  intervalMs: number;
  readonly #checkIntervalMs: number;
  readonly #ports: IndexCheckpointsPorts;
  /** The first run is skipped: a member that has just started is busy catching up. */
  #isFirstRun = true;

  constructor(checkIntervalMs: number | undefined, ports: IndexCheckpointsPorts) {
    this.#checkIntervalMs = checkIntervalMs ?? CHECK_INTERVAL_MS;
    this.intervalMs = this.#checkIntervalMs;
    this.#ports = ports;
  }

  start(): void {
    void this.#ports.periodic.withFixedDelay(this);
  }

  async run(): Promise<void> {
    const { member, logger } = this.#ports;
    const isFirstRun = this.#isFirstRun;
    this.#isFirstRun = false;
    const attempt = isFirstRun ? undefined : await member.store.updateCheckpoint();
    const pauseMs = Math.ceil((attempt?.records ?? 0) * PAUSE_MS_PER_RECORD);
    this.intervalMs = Math.max(this.#checkIntervalMs, pauseMs);
    if (attempt?.revision === undefined) return;
    logger.info('saved a checkpoint of the key index', { revision: attempt.revision });
  }
}
