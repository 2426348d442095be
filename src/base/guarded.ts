/**
 * The catches at the edges of the error boundary (docs/failures.md). The caller decides what an
 * exception means: `onError` halts the member, or reports a contained error.
 */
import type { Scheduler } from './ports/scheduler.ts';

export type OnError = (error: unknown) => void;

/** Runs `task`, and passes any exception to `onError`. */
export function guarded(task: () => void, onError: OnError): void {
  try {
    task();
  } catch (error) {
    onError(error);
  }
}

/** Wraps `callback` so that it runs under {@link guarded}. */
export function guardedCallback<Value = void>(
  callback: (value: Value) => void,
  onError: OnError,
): (value: Value) => void {
  return (value) => {
    try {
      callback(value);
    } catch (error) {
      onError(error);
    }
  };
}

/** Wraps `scheduler` so that every task runs under {@link guarded}. */
export function guardedScheduler(scheduler: Scheduler, onError: OnError): Scheduler {
  return {
    defer: (task) => scheduler.defer(() => guarded(task, onError)),
    after: (delayMs, task) => scheduler.after(delayMs, () => guarded(task, onError)),
    every: (periodMs, task) => scheduler.every(periodMs, () => guarded(task, onError)),
  };
}

/** Returns the result of `work`. If it throws or rejects, `onError` gets the error before the caller does. */
export function observed<Result>(work: () => Result, onError: OnError): Result {
  try {
    const result = work();
    if (result instanceof Promise) result.catch(onError);
    return result;
  } catch (error) {
    onError(error);
    throw error;
  }
}
