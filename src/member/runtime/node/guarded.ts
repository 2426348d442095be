/**
 * Routes exceptions that escape a member's tasks to its `fatal` handler. Such an exception means a
 * bug or an inconsistent raft log, so the member must stop and report the cause.
 */
import type { Scheduler } from '../../../base/ports/scheduler.ts';

type Fatal = (error: unknown) => void;

/** Runs `task`, and passes any exception to `fatal`. */
export function guarded(task: () => void, fatal: Fatal): void {
  try {
    task();
  } catch (error) {
    fatal(error);
  }
}

/** Wraps `scheduler` so that every task runs under {@link guarded}. */
export function guardedScheduler(scheduler: Scheduler, fatal: Fatal): Scheduler {
  return {
    defer: (task) => scheduler.defer(() => guarded(task, fatal)),
    after: (delayMs, task) => scheduler.after(delayMs, () => guarded(task, fatal)),
    every: (periodMs, task) => scheduler.every(periodMs, () => guarded(task, fatal)),
  };
}
