/** Slows the delivery of the events from before a watcher's creation (WATCH-I16). */

import { fromLatin1 } from '../../base/bytes.ts';
import { lengthOf } from '../../base/chunks.ts';
import type { Revision } from '../../base/ids.ts';
import { storedKey } from '../backend/stored-key.ts';
import { EncodedEvents } from './encoded-events.ts';
import type { EventBatch } from './event-batch.ts';
import type { Watcher } from './watcher.ts';
import { type HistoryPace } from './watcher-spec.ts';

/** The bytes that the watcher may get now. Later events are free, so that it is sure to catch up. */
export function allowanceOf(watcher: Watcher): number {
  return paceOf(watcher)?.allowance(awaitedKey(watcher)) ?? Infinity;
}

/**
 * Charges the watcher's past events, whole revisions at a time. Returns the first revision for which
 * there is no allowance, if any.
 */
export function chargeHistory(
  watcher: Watcher,
  batch: EventBatch | EncodedEvents,
): Revision | undefined {
  const pace = paceOf(watcher);
  if (pace === undefined) return undefined;
  // One long revision, whose keys are no longer known.
  if (batch instanceof EncodedEvents) {
    pace.charge(awaitedKey(watcher), lengthOf(batch.parts));
    return undefined;
  }
  let charged: Revision = 0;
  for (const event of batch.events) {
    if (event.revision > watcher.createdAt) break;
    const key = storedKey(event.kv);
    if (event.revision !== charged && pace.allowance(key) === 0) {
      watcher.awaitedKey = Uint8Array.from(key);
      return event.revision;
    }
    charged = event.revision;
    pace.charge(key, event.bytesMax(watcher.options.withPrevKv));
  }
  return undefined;
}

function paceOf({ stream: { pace }, next, createdAt }: Watcher): HistoryPace | undefined {
  return next <= createdAt && pace?.isActive === true ? pace : undefined;
}

function awaitedKey(watcher: Watcher): Uint8Array {
  return (watcher.awaitedKey ??= fromLatin1(watcher.options.key));
}
