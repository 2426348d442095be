/** Keeps a watch open. After a pause or a lost connection, it resumes where it stopped. */
import { useEffect, useState } from 'preact/hooks';
import { watch } from '../../api/calls.ts';
import { isDisconnected, isIdle } from '../../api/freshness.ts';
import { isLoginNeeded, isTokenError } from '../../api/login.ts';
import { nowMs, pollSession, session } from '../../api/session.ts';
import { CallError, isDenial } from '../../api/transport.ts';
import { partsOf } from '../../bytes/ranges.ts';
import type { Place } from '../../frame/route.ts';
import { Feed } from './feed.ts';

const DRAW_MS = 250;
const RETRY_MS = { first: 250, longest: 5000 };

export type WatchState = 'connecting' | 'live' | 'reconnecting' | 'paused' | 'failed';

/** The last feed, and the mark of its entry in the browser's history. Going back to that continues it. */
let last: { readonly mark: number; readonly feed: Feed } | undefined;

function startFeed(revision: number): Feed {
  last = { mark: Math.random(), feed: new Feed(revision) };
  history.replaceState(last.mark, '');
  return last.feed;
}

export function useFeed({ item, folder = '', revision }: Place, isPaused: boolean) {
  const [feed, setFeed] = useState(() =>
    last !== undefined && last.mark === history.state ? last.feed : startFeed(revision),
  );
  const [error, setError] = useState<Error>();
  const [connection, setConnection] = useState<WatchState>('connecting');
  const [, setDrawn] = useState(0);
  const isWanted = !isPaused && !isIdle.value && !isLoginNeeded.value;
  const isOn = isWanted && error === undefined && !isDisconnected.value;
  const ranges = item === '' ? partsOf(folder, session().readable) : [{ key: item, rangeEnd: '' }];
  const rangesText = JSON.stringify(ranges);
  // After a denial, the watch continues on the ranges that are still readable.
  useEffect(() => setError(undefined), [rangesText]);
  useEffect(() => {
    if (!isOn) return undefined;
    if (ranges.length === 0) return setError(new CallError('permission denied'));
    let [close, timer, waitMs] = [(): void => undefined, 0, RETRY_MS.first];
    const onEnd = (failure: CallError): void => {
      if (isDenial(failure)) return setError(failure);
      // Renews the token, or asks for a login. A hidden tab does not poll by itself.
      if (isTokenError(failure)) void pollSession();
      setConnection('reconnecting');
      timer = setTimeout(connect, waitMs);
      waitMs = Math.min(2 * waitMs, RETRY_MS.longest);
    };
    const connect = (): void => {
      const startRevision = feed.open(ranges);
      const requests = ranges.map((range) => ({
        createRequest: { ...range, prevKv: true, startRevision },
      }));
      close = watch(
        requests,
        (response) => {
          if (response.created && feed.checkRestored(response)) {
            close();
            return connect();
          }
          feed.take(response, nowMs());
          setConnection('live');
          if (!response.created && !response.canceled) waitMs = RETRY_MS.first;
        },
        onEnd,
      );
    };
    connect();
    const draws = setInterval(
      () => setDrawn(feed.seen + feed.compactedTo + feed.restoredAt),
      DRAW_MS,
    );
    return () => {
      close();
      clearTimeout(timer);
      clearInterval(draws);
      setConnection('reconnecting');
    };
  }, [isOn, rangesText, feed]);
  const state =
    (error !== undefined && 'failed') ||
    (!isWanted && 'paused') ||
    (!isOn && 'reconnecting') ||
    connection;
  const replay = (): void => setFeed(startFeed(feed.firstRevision));
  return { feed, state, error, retry: () => setError(undefined), replay };
}
