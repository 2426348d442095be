import { setTimeout as pause } from 'node:timers/promises';
import { BenchError } from '../bench-error.ts';

/** Between two tries: much shorter than what is measured. */
const TRY_MS = 2;
/** Between two tries that run alongside a load, which faster polling would disturb. */
export const POLL_MS = 100;
const START_MS_MAX = 300_000;

/** A process that has ended, or has not begun. */
export interface Startable {
  spawn(): void;
}

/** Starts the process, and gives what it first answers to `ask`, and how long after its start. */
export async function firstAnswer<T>(
  process: Startable,
  ask: () => Promise<T>,
  timeoutMs: number = START_MS_MAX,
): Promise<{ readonly answer: T; readonly ms: number }> {
  const startedAtMs = performance.now();
  process.spawn();
  const answer = await untilAnswered(ask, TRY_MS, timeoutMs);
  return { answer, ms: performance.now() - startedAtMs };
}

/** Repeats `ask` until a process that is starting responds. Throws BENCH_STALLED. */
export async function untilAnswered<T>(
  ask: () => Promise<T>,
  intervalMs: number,
  timeoutMs: number = START_MS_MAX,
): Promise<T> {
  const startedAtMs = performance.now();
  for (;;) {
    try {
      return await ask();
    } catch (error) {
      // It does not listen yet, or not serve yet.
      if (!(error instanceof BenchError)) throw error;
      if (performance.now() - startedAtMs > timeoutMs) {
        throw new BenchError('BENCH_STALLED', 'it does not serve', error);
      }
    }
    await pause(intervalMs);
  }
}
