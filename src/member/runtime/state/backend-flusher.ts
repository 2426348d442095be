/**
 * Decides when applied entries go to the backend. The WAL has them already, so a trickle of writes
 * is committed only once per interval. `README.md` lists what relies on a recent commit.
 */
import type { Scheduler, Timer } from '../../../base/ports/scheduler.ts';
import type { WriteBuffer } from '../../../mvcc/index.ts';

/**
 * The interval between checks, which is etcd's commit interval. The first write after an idle
 * period is committed at the next check, and so is a large batch.
 */
const CHECK_MS = 100;
/**
 * A `--backend-batch-interval` above this is taken literally: there are no checks in between, and
 * only a full batch is committed early.
 */
const CHECKED_INTERVAL_MS_MAX = 1000;
/** A batch counts as large at this share of its limit: it is then worth the fsyncs of a commit. */
const LARGE_BATCH_SHARE = 1 / 16;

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
  readonly #checksPerInterval: number;
  #checksSinceFlush = Infinity;

  constructor(intervalMs: number, ports: BackendFlusherPorts) {
    this.#ports = ports;
    const checkMs =
      intervalMs > CHECKED_INTERVAL_MS_MAX ? intervalMs : Math.min(intervalMs, CHECK_MS);
    this.#checksPerInterval = Math.floor(intervalMs / checkMs);
    this.#timer = ports.scheduler.every(checkMs, () => this.#check());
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

  #check(): void {
    const { buffer } = this.#ports;
    const isDue = ++this.#checksSinceFlush >= this.#checksPerInterval;
    if (!isDue && buffer.fill < LARGE_BATCH_SHARE) return;
    if (buffer.operations > 0 || buffer.appliedIndex > buffer.durableIndex) this.#flush();
  }

  #flush(): void {
    if (this.#isFlushing || this.#isStopped) return;
    this.#isFlushing = true;
    this.#checksSinceFlush = 0;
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
