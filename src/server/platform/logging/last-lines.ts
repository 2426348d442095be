/**
 * Lines that the log writes later, at the latest when the process ends: how many lines were left out,
 * and lines that a full pipe has not taken yet.
 */
import type { Timer } from '../../../base/ports/scheduler.ts';

/** Does what was to be done later; `isEnd` says that the process ends, and nothing can wait. */
type Task = (isEnd: boolean) => void;

const waiting = new Set<() => void>();

/**
 * Does what waits, now. Node does this as the process exits, but not when a signal ends it: who
 * sends itself one has to do it before.
 */
export function writeLastLines(): void {
  // A set also goes through what is added on the way.
  for (const run of waiting) run();
}

/** Timers that do not keep the process alive: what is due after its end is done at its end. */
export const logTimers: { after(delayMs: number, task: Task): Timer } = {
  after(delayMs, task) {
    const cancel = (): void => {
      clearTimeout(timer);
      waiting.delete(atEnd);
      if (waiting.size === 0) process.off('exit', writeLastLines);
    };
    const run = (isEnd: boolean): void => {
      cancel();
      task(isEnd);
    };
    const atEnd = (): void => run(true);
    const timer = setTimeout(() => run(false), Math.ceil(delayMs)).unref();
    if (waiting.size === 0) process.on('exit', writeLastLines);
    waiting.add(atEnd);
    return { cancel };
  },
};
