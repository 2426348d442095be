/**
 * Releases the state of a snapshot whose upload has stalled. The backend frees no disk space while
 * that state is pinned, and a write to a hung network file system may never return.
 */
import type { Timer } from '../../base/ports/scheduler.ts';
import type { TaskPorts } from '../../member/runtime/task-ports.ts';
import type { StateSnapshot } from '../../member/state-transfer/state-snapshot.ts';
import { BackupError } from './backup-error.ts';

/** A stall is a whole interval without progress. That is longer than a bucket's own timeouts. */
export const STALL_INTERVAL_MS = 300_000;
const STALLED = 'snapshot upload aborted: the backup location has stopped accepting data';

type StallWatchPorts = Pick<TaskPorts, 'scheduler' | 'logger'>;

export class StallWatch {
  readonly #ports: StallWatchPorts;
  #timer: Timer | undefined;
  /** `idle`: there was no progress in this interval yet. `stalled`: the state is released. */
  #phase: 'moving' | 'idle' | 'stalled' = 'idle';
  #isClosed = false;

  constructor(ports: StallWatchPorts) {
    this.#ports = ports;
  }

  /** Awaits one call to the backup location. If it stalls, closes `state`, and rejects once it returns. */
  async watch(state: StateSnapshot, call: () => Promise<void>): Promise<void> {
    this.#phase = 'idle';
    if (!this.#isClosed)
      this.#timer = this.#ports.scheduler.every(STALL_INTERVAL_MS, () => this.#check(state));
    await call().finally(() => this.#timer?.cancel());
    this.noteProgress();
  }

  /** Call before each read of the state. Throws BACKUP_STORE if it has been released. */
  noteProgress(): void {
    if (this.#phase === 'stalled') throw new BackupError('BACKUP_STORE', STALLED);
    this.#phase = 'moving';
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
  }

  #check(state: StateSnapshot): void {
    this.#phase = this.#phase === 'moving' ? 'idle' : 'stalled';
    if (this.#phase === 'idle') return;
    this.#timer?.cancel();
    this.#ports.logger.warn(STALLED);
    // This fails only if the backend is closed, which releases the state too.
    state.close().catch(() => undefined);
  }
}
