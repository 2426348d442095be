/** Runs asynchronous operations one at a time, in the order of the calls. */
export class SerialQueue {
  #last: Promise<unknown> = Promise.resolve();

  /** Settles as `operation` does. A failure does not affect later operations. */
  run<T>(operation: () => T | Promise<T>): Promise<T> {
    const result = this.#last.then(operation);
    this.#last = result.catch(() => undefined);
    return result;
  }

  /** Resolves when the operations queued so far have ended. */
  async settled(): Promise<void> {
    await this.#last;
  }
}
