/** Decides when applied entries go to the backend: at every interval, and when a batch is full. */
import type { Scheduler, Timer } from '../../../base/ports/scheduler.ts';
import type { WriteBuffer } from '../../../mvcc/index.ts';

export interface BackendFlusherPorts {
  readonly buffer: WriteBuffer;
  readonly scheduler: Scheduler;
  /** Called when a flush has freed buffer space, so that apply can resume. */
  readonly resumeApply: () => void;
  readonly fatal: (error: unknown) => void;
}

export class BackendFlusher {
  readonly #ports: BackendFlusherPorts;
  readonly #timer: Timer;
  /** Only one flush runs at a time. A batch that fills up meanwhile is flushed next. */
  #isFlushing = false;
  #isStopped = false;

  constructor(intervalMs: number, ports: BackendFlusherPorts) {
    this.#ports = ports;
    this.#timer = ports.scheduler.every(intervalMs, () => this.#atInterval());
  }

  /** To be called after each applied entry: flushes when the batch is full. */
  applied(): void {
    if (this.#ports.buffer.isFull) this.#flush();
  }

  /** Prevents further flushes. */
  halt(): void {
    this.#isStopped = true;
    this.#timer.cancel();
  }

  #atInterval(): void {
    const { buffer } = this.#ports;
    if (buffer.operations > 0 || buffer.appliedIndex > buffer.durableIndex) this.#flush();
  }

  #flush(): void {
    if (this.#isFlushing || this.#isStopped) return;
    this.#isFlushing = true;
    this.#ports.buffer.flush().then(
      () => {
        this.#isFlushing = false;
        if (this.#isStopped) return;
        this.#ports.resumeApply();
        // The next batch may have filled up while this one was written.
        this.applied();
      },
      (error: unknown) => {
        if (!this.#isStopped) this.#ports.fatal(error);
      },
    );
  }
}
