/** Loads data for a component, and reloads it after every change and at an optional interval. */
import { useEffect, useState } from 'preact/hooks';
import { loadTimesMs, reloads, shouldPoll } from './freshness.ts';

export interface Load<T> {
  /** The last result, which stays while the next one loads or fails. `timeMs` is when it arrived. */
  readonly result: { readonly data: T; readonly timeMs: number } | undefined;
  readonly error: unknown;
  readonly reload: () => void;
}

/** Data that is polled less often than this does not affect the data age shown in the header. */
const FREQUENT_MS = 5000;

/** `about` identifies the data: when it changes, the result is dropped. Escape stops a first load. */
export function useLoad<T>(
  load: (stop: AbortSignal) => Promise<T>,
  about: readonly unknown[],
  everyMs?: number,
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
    const later = (): void => {
      if (everyMs === undefined || stop.signal.aborted) return;
      if (last !== undefined && everyMs <= FREQUENT_MS) loadTimesMs.set(stop, last.timeMs);
      timer = setTimeout(() => (shouldPoll() ? void run() : later()), everyMs);
    };
    const run = async (): Promise<void> => {
      try {
        last = { data: await load(stop.signal), timeMs: Date.now() };
        if (!isOver) setState({ about, result: last });
      } catch (failure) {
        if (!isOver) setState({ about, result: last, error: failure });
      }
      later();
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
