/** Loads data for a component, and reloads it after every change and at an optional interval. */
import { useEffect, useState } from 'preact/hooks';
import { loadTimesMs, reloads, shouldPoll } from './freshness.ts';
import { session } from './session.ts';

export interface Load<T> {
  /** The last result, which stays while the next one loads or fails. `timeMs` is when it arrived. */
  readonly result: { readonly data: T; readonly timeMs: number } | undefined;
  readonly error: unknown;
  readonly reload: () => void;
}

/** Data that is polled less often than this does not affect the data age shown in the header. */
const FREQUENT_MS = 5000;

const KEYS_CHECK_MS = 1000;
/** After a scan of keys, the pause is this many times as long as the scan, to spare a busy member. */
const SCAN_PAUSE_FACTOR = 10;

/** Changes whenever a result that was computed from the keys may have become wrong. */
function keysVersion(): string {
  const { revision, compactRevision, readable } = session();
  return JSON.stringify([revision, compactRevision, readable]);
}

/**
 * `about` identifies the data: when it changes, the result is dropped. `refresh` is an interval in
 * milliseconds, or `keys` to load again when any client has changed a key. Escape stops a first load.
 */
export function useLoad<T>(
  load: (stop: AbortSignal) => Promise<T>,
  about: readonly unknown[],
  refresh?: number | 'keys',
): Load<T> {
  const [state, setState] = useState<{
    about?: readonly unknown[];
    result?: Load<T>['result'];
    error?: unknown;
  }>({});
  const [tries, setTries] = useState(0);
  const { result, error } =
    state.about?.every((one, at) => one === about[at]) === true ? state : {};
  useEffect(() => {
    const stop = new AbortController();
    let [last, isOver, timer] = [result, false, 0];
    const everyMs = refresh === 'keys' ? KEYS_CHECK_MS : refresh;
    let loadedVersion: string | undefined;
    const later = (currentAtMs = last?.timeMs, pauseMs = 0): void => {
      if (everyMs === undefined || stop.signal.aborted) return;
      if (currentAtMs !== undefined && everyMs <= FREQUENT_MS) loadTimesMs.set(stop, currentAtMs);
      timer = setTimeout(poll, Math.max(everyMs, pauseMs));
    };
    const poll = (): void => {
      if (!shouldPoll()) later();
      else if (refresh === 'keys' && loadedVersion === keysVersion()) later(Date.now());
      else void run();
    };
    const run = async (): Promise<void> => {
      const [version, startMs] = [refresh === 'keys' ? keysVersion() : undefined, Date.now()];
      try {
        last = { data: await load(stop.signal), timeMs: Date.now() };
        loadedVersion = version;
        if (!isOver) setState({ about, result: last });
        later(last.timeMs, refresh === 'keys' ? SCAN_PAUSE_FACTOR * (last.timeMs - startMs) : 0);
      } catch (failure) {
        if (!isOver) setState({ about, result: last, error: failure });
        later();
      }
    };
    const onKey = ({ key }: KeyboardEvent): void => {
      const isInOverlay = document.querySelector('dialog[open], :popover-open') !== null;
      if (key === 'Escape' && last === undefined && !isInOverlay) stop.abort();
    };
    addEventListener('keydown', onKey, { signal: stop.signal });
    void run();
    return () => {
      isOver = true;
      stop.abort();
      clearTimeout(timer);
      loadTimesMs.delete(stop);
    };
  }, [...about, tries, reloads.value]);
  return { result, error, reload: () => setTries((count) => count + 1) };
}
