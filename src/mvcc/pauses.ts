/** The pauses of background jobs, which a flag can make longer than a stop may take. */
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

  /** Ends the pauses in progress. Later ones have their full length. */
  endAll(): void {
    for (const end of this.#running) end();
  }
}
