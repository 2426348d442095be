import { CloseStack } from './close-stack.ts';

/** The open resources and the failure state of one member, from its start until it stops. */
export class Attempt {
  readonly stack = new CloseStack();
  /** Rejects with the first error that was passed to {@link fail}. */
  readonly failed: Promise<never>;
  /** Set by `Server.crash`. The stop then saves nothing that a real crash would lose. */
  isCrash = false;
  readonly #failure = new AbortController();

  constructor() {
    const { signal } = this.#failure;
    this.failed = new Promise((_resolve, reject) =>
      signal.addEventListener('abort', () => reject(signal.reason)),
    );
    // Nobody may be awaiting it yet, which must not count as an unhandled rejection.
    this.failed.catch(() => undefined);
  }

  readonly fail = (error: unknown): void => this.#failure.abort(error);

  get hasFailed(): boolean {
    return this.#failure.signal.aborted;
  }

  throwIfFailed(): void {
    this.#failure.signal.throwIfAborted();
  }

  /**
   * Awaits an event that may never happen, such as a quorum, and rejects if the member fails first.
   * `waiting` is then abandoned, so it must not open any resource.
   */
  unlessFailed<T>(waiting: Promise<T>): Promise<T> {
    return Promise.race([this.failed, waiting]);
  }
}
