/**
 * Runs a member's background tasks, from raft's ticks to backups. Runs of one task never
 * overlap, and this is the one place that decides what a failed run does (docs/failures.md).
 */
import { isBug, messageOf } from '../../base/error-text.ts';
import { isBackendFailure } from '../../base/ports/backend.ts';
import type { Clock } from '../../base/ports/clock.ts';
import type { Logger } from '../../base/ports/logger.ts';
import type { Scheduler, Timer } from '../../base/ports/scheduler.ts';

export interface PeriodicTask {
  /** Completes the log message "failed to <purpose>". */
  readonly purpose: string;
  readonly intervalMs: number;
  /** The member cannot work without this task, so any error of it is fatal. */
  readonly isEssential?: boolean;
  /** If it throws or rejects, the error is logged and the task keeps its schedule. */
  run(): Promise<void> | void;
}

export interface PeriodicTasksPorts {
  readonly member: { fatal(error: unknown): void };
  /**
   * Returns the current store, for tasks that expect it to be replaced. Installing a snapshot
   * closes the previous store under their reads, so the error of such a run is ignored.
   */
  readonly currentStore?: () => unknown;
  readonly scheduler: Scheduler;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** An error that repeats is logged again after this time. */
const REMINDER_MS = 60_000;

export class PeriodicTasks {
  readonly #ports: PeriodicTasksPorts;
  readonly #timers = new Map<PeriodicTask, Timer>();
  readonly #running = new Set<PeriodicTask>();
  readonly #failures = new Map<PeriodicTask, { text: string; loggedMs: number }>();
  #isStopped = false;

  constructor(ports: PeriodicTasksPorts) {
    this.#ports = ports;
  }

  /** A run in progress checks this after each wait, before it logs or proposes anything. */
  get isStopped(): boolean {
    return this.#isStopped;
  }

  /**
   * Runs `task` every `intervalMs`, first after one interval unless `runsNow`. A run that is due
   * while the previous one is in progress is skipped.
   */
  atFixedRate(task: PeriodicTask, { runsNow = false } = {}): void {
    if (runsNow) void this.#run(task);
    if (this.#isStopped) return;
    const timer = this.#ports.scheduler.every(task.intervalMs, () => void this.#run(task));
    this.#timers.set(task, timer);
  }

  /**
   * Runs `task` now, and again `intervalMs` after each run completes. The interval is read each
   * time, so a task can back off. Resolves after the first run.
   */
  async withFixedDelay(task: PeriodicTask): Promise<void> {
    await this.#run(task);
    if (this.#isStopped) return;
    const timer = this.#ports.scheduler.after(
      task.intervalMs,
      () => void this.withFixedDelay(task),
    );
    this.#timers.set(task, timer);
  }

  /** No further run starts. Runs in progress are not awaited, and their errors are ignored. */
  stop(): void {
    this.#isStopped = true;
    for (const timer of this.#timers.values()) timer.cancel();
  }

  /** Never rejects. A synchronous task completes, or fails, before this returns. */
  #run(task: PeriodicTask): Promise<void> | undefined {
    if (this.#isStopped || this.#running.has(task)) return undefined;
    const store = this.#ports.currentStore?.();
    try {
      const pending = task.run();
      if (pending !== undefined) return this.#finish(task, pending, store);
      if (this.#failures.size > 0) this.#failures.delete(task);
    } catch (error) {
      this.#reportFailure(task, error);
    }
    return undefined;
  }

  async #finish(task: PeriodicTask, pending: Promise<void>, store: unknown): Promise<void> {
    this.#running.add(task);
    try {
      await pending;
      this.#failures.delete(task);
    } catch (error) {
      if (store === this.#ports.currentStore?.()) this.#reportFailure(task, error);
    } finally {
      this.#running.delete(task);
    }
  }

  #reportFailure(task: PeriodicTask, error: unknown): void {
    const { member, clock, logger } = this.#ports;
    if (this.#isStopped) return;
    if (task.isEssential === true || isBackendFailure(error)) return member.fatal(error);
    if (isBug(error)) return logger.contained('task', error, { task: task.purpose });
    const text = messageOf(error);
    const nowMs = clock.monotonicMs();
    const previous = this.#failures.get(task);
    if (previous?.text === text && nowMs < previous.loggedMs + REMINDER_MS) return;
    this.#failures.set(task, { text, loggedMs: nowMs });
    logger.warn(`failed to ${task.purpose}`, { error });
  }
}
