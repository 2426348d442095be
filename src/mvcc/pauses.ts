/**
 * Interruptible pauses for background jobs, so that a long configured pause cannot delay a stop.
 */
export class Pauses {
  readonly #pause: () => Promise<void>;
  readonly #running = new Set<() => void>();

  constructor(pause: () => Promise<void>) {
    this.#pause = pause;
  }

  readonly take = (): Promise<void> =>
    new Promise((resolve, reject) => {
      const end = (): void => {
        this.#running.delete(end);
        resolve();
      };
      this.#running.add(end);
      this.#pause().then(end, reject);
    });

  /** Interrupts the current pauses. Later pauses are not affected. */
  endAll(): void {
    for (const end of this.#running) end();
  }
}
