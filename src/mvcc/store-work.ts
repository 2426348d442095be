/** The work that callers other than apply start in a store: reads, hashes and defragmentation. */
import { CodedError } from '../base/coded-error.ts';
import { observed } from '../base/guarded.ts';
import { isBackendFailure } from '../base/ports/backend.ts';

/** Whether `error` is a declared outcome that leaves the store intact, such as a lack of space. */
export function leavesStoreIntact(error: unknown): boolean {
  return error instanceof CodedError && !isBackendFailure(error);
}

export class StoreWork {
  readonly #onError: (error: unknown) => void;
  readonly #pending = new Set<Promise<unknown>>();

  constructor(fatal: (error: unknown) => void) {
    this.#onError = (error) => (leavesStoreIntact(error) ? undefined : fatal(error));
  }

  /** Even a read changes the caches, so a failure is fatal, whatever the caller does with it. */
  run<Result>(work: () => Result): Result {
    return observed(work, this.#onError);
  }

  runTracked<Result>(work: () => Result): Result {
    return this.track(this.run(work));
  }

  /** Makes {@link settled} wait for `result`, if that is a promise. */
  track<Result>(result: Result): Result {
    if (!(result instanceof Promise)) return result;
    const forget = (): boolean => this.#pending.delete(result);
    this.#pending.add(result);
    result.then(forget, forget);
    return result;
  }

  async settled(): Promise<void> {
    await Promise.allSettled(this.#pending);
  }
}
