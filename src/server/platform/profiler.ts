/**
 * Takes profiles of the main thread. It does nearly all the work: only disk writes, snapshots and
 * passwords have threads of their own.
 */
import type { Session } from 'node:inspector/promises';

/** The average number of bytes allocated between two samples, as in Go. */
const HEAP_SAMPLE_BYTES = 512 * 1024;

export class MainThreadProfiler {
  readonly #session: Session;
  #isSampling = false;

  /** Starts sampling allocations, for {@link heap}. */
  static async open(): Promise<MainThreadProfiler> {
    const { Session } = await import('node:inspector/promises');
    const session = new Session();
    session.connect();
    await session.post('HeapProfiler.startSampling', { samplingInterval: HEAP_SAMPLE_BYTES });
    return new MainThreadProfiler(session);
  }

  private constructor(session: Session) {
    this.#session = session;
  }

  /**
   * Profiles CPU time until `end` resolves, and returns the text of a `.cpuprofile`. Returns
   * undefined immediately if another CPU profile is in progress.
   */
  async cpu(end: Promise<void>): Promise<string | undefined> {
    if (this.#isSampling) return undefined;
    this.#isSampling = true;
    try {
      await this.#session.post('Profiler.enable');
      await this.#session.post('Profiler.start');
      await end;
      const { profile } = await this.#session.post('Profiler.stop');
      await this.#session.post('Profiler.disable');
      return JSON.stringify(profile);
    } finally {
      this.#isSampling = false;
    }
  }

  /** The sampled live allocations by function, as the text of a `.heapprofile`. */
  async heap(): Promise<string> {
    const { profile } = await this.#session.post('HeapProfiler.getSamplingProfile');
    return JSON.stringify(profile);
  }

  close(): void {
    this.#session.disconnect();
  }
}
