/**
 * Decides whether a chunk is read synchronously or in the thread pool. A synchronous read from the
 * page cache takes a few microseconds, less than a handoff to the pool, but a read from the disk
 * blocks the member. A cache miss can only be detected afterwards: the read was slow, and not just
 * because the thread was preempted.
 */
import type { Scheduler } from '../../../base/ports/scheduler.ts';

/** A read that takes longer than this, plus the time per byte, may have waited for the disk. */
const CACHED_MS = 0.05;
const CACHED_MS_PER_BYTE = 2e-6;
/**
 * After a cache miss, reads use the pool for this multiple of its duration, so that the main thread
 * is blocked at most 1% of the time.
 */
const PAUSE_FACTOR = 100;
/** A burst allowance, so that one short delay does not pause synchronous reads. */
const CREDIT_MS = 100;
const PAUSE_MS_MAX = 10_000;
/** Time in one turn of the event loop after which further reads wait, or go to the pool. */
const TURN_MS_MAX = 2;

export class ReadPace {
  readonly #scheduler: Scheduler;
  readonly #readDeviceBlocks: () => number;
  /** The count of {@link #readDeviceBlocks} after the last slow read. */
  #deviceBlocks: number;
  #wasSlow = false;
  #coldUntilMs = -Infinity;
  /** Time of the first call of {@link hasTime} in this turn. */
  #turnStartMs: number | undefined;

  /** `readDeviceBlocks` returns how many blocks the process has read from storage devices. */
  constructor(
    scheduler: Scheduler,
    readDeviceBlocks: () => number = () => process.resourceUsage().fsRead,
  ) {
    this.#scheduler = scheduler;
    this.#readDeviceBlocks = readDeviceBlocks;
    this.#deviceBlocks = readDeviceBlocks();
  }

  /** Whether recent reads have waited for the disk. */
  isCold(nowMs: number): boolean {
    return nowMs < this.#coldUntilMs;
  }

  /** Whether a read that could go to the thread pool should run on the main thread. */
  mayBlock(nowMs: number): boolean {
    return !this.isCold(nowMs) && this.hasTime(nowMs);
  }

  /** Whether the current event loop turn has time left for synchronous reads. */
  hasTime(nowMs: number): boolean {
    if (this.#turnStartMs === undefined) {
      this.#turnStartMs = nowMs;
      this.#scheduler.defer(() => {
        this.#turnStartMs = undefined;
      });
    }
    return nowMs - this.#turnStartMs < TURN_MS_MAX;
  }

  /** Records the size and timing of a synchronous read. */
  observe(bytes: number, startMs: number, endMs: number): void {
    const ms = endMs - startMs;
    const wasSlow = this.#wasSlow;
    this.#wasSlow = ms > CACHED_MS + bytes * CACHED_MS_PER_BYTE;
    if (!this.#wasSlow) return;
    const blocksBefore = this.#deviceBlocks;
    this.#deviceBlocks = this.#readDeviceBlocks();
    // Some file systems and sandboxes count no blocks. Preemption rarely hits two reads in a row.
    if (this.#deviceBlocks === blocksBefore && !wasSlow) return;
    const untilMs = Math.max(this.#coldUntilMs, endMs - CREDIT_MS) + PAUSE_FACTOR * ms;
    this.#coldUntilMs = Math.min(untilMs, endMs + PAUSE_MS_MAX);
  }
}
