import { realClock } from '../../server/platform/real-ports.ts';

/** Closes one resource. `sinceMs` is the monotonic time at which the stack began to close. */
type Close = (sinceMs: number) => unknown;

/** The resources opened during startup. Closed after a failed start, and on a normal stop. */
export class CloseStack {
  readonly #closes = new Set<Close>();
  #closed: Promise<void> | undefined;

  /** Returns a function that takes `close` off the stack, for a resource that gets a new owner. */
  push(close: Close): () => void {
    this.#closes.add(close);
    return () => this.#closes.delete(close);
  }

  /**
   * Closes everything once, in reverse order. A failure does not skip the rest: the promise rejects
   * with the first error at the end.
   */
  close(): Promise<void> {
    this.#closed ??= this.#closeAll();
    return this.#closed;
  }

  async #closeAll(): Promise<void> {
    const sinceMs = realClock.monotonicMs();
    const errors: unknown[] = [];
    for (const close of [...this.#closes].reverse()) {
      try {
        await close(sinceMs);
      } catch (error) {
        errors.push(error);
      }
    }
    this.#closes.clear();
    if (errors.length > 0) throw errors[0];
  }
}
