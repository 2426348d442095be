/**
 * Decides when the state is written to `member/snap/db`: at a stop, so that etcd can start from it,
 * and periodically, for tools that copy the file from a running member.
 */
import { humanBytes } from '../../../base/human-bytes.ts';
import { isCorruption } from '../../../base/ports/backend.ts';
import type { Clock } from '../../../base/ports/clock.ts';
import type { Logger } from '../../../base/ports/logger.ts';
import type { Scheduler, Timer } from '../../../base/ports/scheduler.ts';
import type { DatabaseFile } from '../../data-dir/database-file.ts';
import type { StateData } from './state-data.ts';
import { isTooLarge, PACE_CHECK_MS, WritePace } from './write-pace.ts';

export interface DatabaseCopiesPorts {
  readonly databaseFile: Pick<DatabaseFile, 'write' | 'writtenBytes'>;
  readonly scheduler: Scheduler;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Returns the current state, which a snapshot install can replace. */
  readonly state: () => StateData;
  /** Called when a scheduled copy meets corrupt data. */
  readonly onCorruption: (error: unknown) => void;
}

export class DatabaseCopies {
  readonly #ports: DatabaseCopiesPorts;
  #timer: Timer | undefined;
  /** The periodic copy in progress, which `#stop` aborts. */
  #running: Promise<void> | undefined;
  readonly #stop = new AbortController();

  constructor(ports: DatabaseCopiesPorts) {
    this.#ports = ports;
  }

  /** Writes a copy now, and then every `intervalMs`. 0 disables both. */
  start(intervalMs: number): void {
    if (intervalMs <= 0 || this.#stop.signal.aborted) return;
    this.#refresh();
    this.#timer = this.#ports.scheduler.every(intervalMs, () => this.#refresh());
  }

  /** Aborts the copy in progress, and resolves once it has cleaned up. */
  async halt(): Promise<void> {
    this.#timer?.cancel();
    this.#stop.abort();
    await this.#running;
  }

  /**
   * Writes the final copy, after {@link halt}. Aborts as soon as it is predicted to take longer
   * than `msMax`. Never rejects, since only etcd needs the file.
   */
  async writeAtStop(msMax: number): Promise<void> {
    const { databaseFile, scheduler, clock, logger, state } = this.#ports;
    if (msMax <= 0) return;
    const stop = new AbortController();
    const timer = scheduler.after(msMax, () => stop.abort());
    const { inUseBytes } = state().size;
    // Even then `write` is called below, because it succeeds if the file is already up to date.
    if (isTooLarge(inUseBytes, msMax)) stop.abort();
    const pace = new WritePace(inUseBytes, msMax, clock.monotonicMs());
    const check = scheduler.every(PACE_CHECK_MS, () => {
      if (pace.willMissDeadline(databaseFile.writtenBytes, clock.monotonicMs())) stop.abort();
    });
    try {
      await databaseFile.write(state(), { isAtStop: true, stop: stop.signal });
    } catch (error) {
      const advice = 'run `etcdutl-ts migrate` before you start etcd on this data directory';
      if (stop.signal.aborted) {
        logger.warn(`timed out writing member/snap/db: ${advice}`, {
          size: humanBytes(inUseBytes),
          'timeout-ms': Math.round(msMax),
          hint: 'etcd-ts does not need this file; raise --write-db-at-stop-timeout to get it, or set it to 0s to skip the attempt',
        });
      } else logger.error(`could not write member/snap/db: ${advice}`, { error });
    } finally {
      timer.cancel();
      check.cancel();
    }
  }

  #refresh(): void {
    if (this.#running !== undefined) return;
    const { databaseFile, logger, state, onCorruption } = this.#ports;
    const { signal } = this.#stop;
    const copied = state();
    this.#running = databaseFile
      .write(copied, { isAtStop: false, stop: signal })
      .catch((error: unknown) => {
        if (signal.aborted) return;
        logger.error('could not refresh member/snap/db', { error });
        if (isCorruption(error) && copied === state()) onCorruption(error);
      })
      .finally(() => {
        this.#running = undefined;
      });
  }
}
