/**
 * Epoch-based reclamation: tracks the reads in progress, so that obsolete data is removed only when
 * no read can need it. Retiring data starts a new epoch. Reads from earlier epochs may see that
 * data; later reads do not.
 */

/** One read, from {@link OpenReads.begin} to {@link OpenReads.end}. */
export interface OpenRead {
  /** The epoch in which the read began. */
  readonly epoch: number;
}

export class OpenReads {
  readonly #reads = new Set<OpenRead>();
  readonly #onEnd: () => void;
  #epoch = 0;

  /** `onEnd` is called whenever a read has ended. */
  constructor(onEnd: () => void) {
    this.#onEnd = onEnd;
  }

  begin(): OpenRead {
    const read = { epoch: this.#epoch };
    this.#reads.add(read);
    return read;
  }

  end(read: OpenRead): void {
    if (this.#reads.delete(read)) this.#onEnd();
  }

  /** Starts and returns a new epoch, whose reads do not see the data that was just retired. */
  retire(): number {
    this.#epoch++;
    return this.#epoch;
  }

  /** Whether a read that began before `epoch` is still in progress. */
  hasBefore(epoch: number): boolean {
    for (const read of this.#reads) if (read.epoch < epoch) return true;
    return false;
  }
}
