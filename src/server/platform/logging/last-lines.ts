/**
 * Deferred log output that must be flushed before the process exits: counts of suppressed lines,
 * and lines queued for a full pipe.
 */
import type { Timer } from '../../../base/ports/scheduler.ts';

/** `isExiting` means that the task must finish synchronously. */
type Task = (isExiting: boolean) => void;

const waiting = new Set<() => void>();

/**
 * Runs all deferred tasks now. This happens automatically on `exit`, but not on termination by a
 * signal, so call it before the process kills itself.
 */
export function flushLogs(): void {
  // Iterating over a Set also visits tasks that are added meanwhile.
  for (const run of waiting) run();
}

/** Timers that do not keep the process alive. Any that are pending at exit run then. */
export const logTimers: { after(delayMs: number, task: Task): Timer } = {
  after(delayMs, task) {
    const cancel = (): void => {
      clearTimeout(timer);
      waiting.delete(atExit);
      if (waiting.size === 0) process.off('exit', flushLogs);
    };
    const run = (isExiting: boolean): void => {
      cancel();
      task(isExiting);
    };
    const atExit = (): void => run(true);
    const timer = setTimeout(() => run(false), Math.ceil(delayMs)).unref();
    if (waiting.size === 0) process.on('exit', flushLogs);
    waiting.add(atExit);
    return { cancel };
  },
};
