/** Refreshes cached files before each use, without making that use depend on their disk. */
import { SerialQueue } from '../../../base/serial-queue.ts';

/**
 * A refresh hangs after 500 ms without progress, which is below the one second after which
 * Kubernetes probes time out. Counted in ticks, so that a busy event loop does not look like a hang.
 */
const TICK_MS = 50;
const HUNG_TICKS = 10;

/** Must not reject, and must report progress after every few file calls. */
type Refresh = (onProgress: () => void) => Promise<void>;

/** All refreshes of this thread, so that a hung disk occupies only one thread of the pool. */
const refreshes = new SerialQueue();
/** For each unfinished refresh, the callers that wait for it. */
const waiters = new Set<(() => void)[]>();
let ticksWithoutProgress = 0;

/**
 * A call of the result resolves after a refresh that began after the call, or as soon as some
 * refresh hangs.
 */
export function boundedRefresh(refresh: Refresh): () => Promise<void> {
  let queued: (() => void)[] | undefined;
  const enqueue = (): (() => void)[] => {
    const callers: (() => void)[] = [];
    waiters.add(callers);
    void refreshes.run(async () => {
      queued = undefined;
      const timer = setInterval(tick, TICK_MS);
      await refresh(noteProgress);
      clearInterval(timer);
      noteProgress();
      waiters.delete(callers);
      for (const resume of callers) resume();
    });
    return callers;
  };
  return () =>
    new Promise((resume) => {
      queued ??= enqueue();
      if (ticksWithoutProgress >= HUNG_TICKS) resume();
      else queued.push(resume);
    });
}

/** How long the refresh in progress has made no progress. */
export function refreshStalledMs(): number {
  return ticksWithoutProgress * TICK_MS;
}

function noteProgress(): void {
  ticksWithoutProgress = 0;
}

function tick(): void {
  if (++ticksWithoutProgress !== HUNG_TICKS) return;
  for (const callers of waiters) for (const resume of callers.splice(0)) resume();
}
