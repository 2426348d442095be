/** Compaction as a kube-apiserver requests it: at each interval, to the revision of one interval before. */
import { setTimeout as pause } from 'node:timers/promises';
import { BenchError } from '../bench-error.ts';
import type { Endpoint } from './connection-group.ts';
import { type ControlClient, withControl } from './control-client.ts';

/**
 * Compacts through `endpoint` while `action` runs, and returns the action's result. The first
 * compaction is to the revision at the start, so only the later ones remove history of `action`.
 * Throws BENCH_ANSWER unless the member has the last compact revision afterwards.
 */
export function withPeriodicCompaction<T>(
  endpoint: Endpoint,
  intervalMs: number,
  action: () => Promise<T>,
): Promise<T> {
  return withControl([endpoint], async (control) => {
    const stop = new AbortController();
    const compacting = compactPeriodically(control, intervalMs, stop.signal);
    // A failure is thrown once the action has completed.
    const settled = compacting.catch(() => undefined);
    let result: T;
    try {
      result = await action();
    } finally {
      stop.abort();
      await settled;
    }
    const revision = await compacting;
    if (revision > 1 && !(await control.isCompacted(revision - 1))) {
      throw new BenchError('BENCH_ANSWER', `the compaction to revision ${revision} had no effect`);
    }
    return result;
  });
}

/** Returns the last compact revision; 0 if there was no compaction. */
async function compactPeriodically(
  control: ControlClient,
  intervalMs: number,
  signal: AbortSignal,
): Promise<number> {
  let compacted = 0;
  for (let dueAtMs = performance.now() + intervalMs; ; dueAtMs += intervalMs) {
    const revision = await control.revision();
    // Rejects only when it is aborted.
    await pause(Math.max(0, dueAtMs - performance.now()), undefined, { signal }).catch(
      () => undefined,
    );
    if (signal.aborted) return compacted;
    if (revision > compacted) await control.compact(revision);
    compacted = revision;
  }
}
