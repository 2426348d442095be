/** Loads something for a component, and again: when the page has changed anything, and at a pace. */
import { useEffect, useState } from 'preact/hooks';
import { changesMade, isAttended } from './session.ts';

export interface Load<T> {
  /** The last result, which stays while the next one is loaded or fails. */
  readonly result: { readonly data: T } | undefined;
  readonly error: unknown;
  readonly reload: () => void;
}

/** `about` names what is loaded: with another one, the result is gone. Escape stops a first load. */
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
      if (everyMs !== undefined && !stop.signal.aborted)
        timer = setTimeout(() => (isAttended() ? void run() : later()), everyMs);
    };
    const run = async (): Promise<void> => {
      try {
        last = { data: await load(stop.signal) };
        if (!isOver) setState({ about, result: last });
      } catch (failure) {
        if (!isOver) setState({ about, result: last, error: failure });
      }
      later();
    };
    const onKey = ({ key }: KeyboardEvent): void => {
      if (key === 'Escape' && last === undefined) stop.abort();
    };
    addEventListener('keydown', onKey, { signal: stop.signal });
    void run();
    return () => {
      isOver = true;
      stop.abort();
      clearTimeout(timer);
    };
  }, [...about, tries, changesMade.value]);
  return { result, error, reload: () => setTries((count) => count + 1) };
}
