import type { Change } from './history.ts';
import { includes } from './span.ts';
import type { Timeline } from './timeline.ts';
import type { WatchSession } from './watch-history.ts';

/** A change that a watcher is to see. */
export interface ExpectedEvent extends Change {
  readonly revision: number;
}

/** What a watcher that begins at `start` is to see up to revision `last`, in order. */
export function expectedEvents(
  { span, sees }: Pick<WatchSession, 'span' | 'sees'>,
  timeline: Timeline,
  start: number,
  last: number = timeline.last,
): ExpectedEvent[] {
  const events: ExpectedEvent[] = [];
  for (let revision = start; revision <= Math.min(last, timeline.last); revision++) {
    for (const { key, row } of timeline.changesAt(revision)) {
      const isSeen = sees === 'all' || (sees === 'puts') === (row !== undefined);
      if (isSeen && includes(span, key)) events.push({ revision, key, row });
    }
  }
  return events;
}
