/** Answers that wait for events: one, or a stream of them. */
import type { ServerResponse } from 'node:http';
import type { Replica, Scope, TreeEvent, Watch } from '../../../v2/index.ts';
import { indexOf } from '../../../v2/index.ts';
import { eventJson } from './keys-json.ts';

/** Bytes that may wait for a client that reads slowly; beyond, its answer ends, and it asks again. */
const UNREAD_BYTES_MAX: number = 4 * 1024 * 1024;

export interface WatchOptions extends Scope {
  /** The first event that is wanted; 0 for the next one. */
  readonly since: number;
  readonly isStream: boolean;
}

/**
 * Writes events as they come. Calls `begin` when it is sure to answer so, and sends the headers at
 * once. Throws TreeError 401 when wanted events are gone.
 */
export function answerEvents(
  response: ServerResponse,
  replica: Replica,
  { since, isStream, begin, ...scope }: WatchOptions & { readonly begin: () => void },
): void {
  replica.counters.watchRequests++;
  let next = since === 0 ? replica.index + 1 : since;
  let past = eventFrom(replica, scope, next);
  begin();
  response.flushHeaders();
  for (; past !== undefined; past = eventFrom(replica, scope, next)) {
    response.write(eventJson(past));
    if (!isStream) return void response.end();
    next = indexOf(past) + 1;
  }
  const tell = (event: TreeEvent): void => {
    response.write(eventJson(event));
    if (isStream && response.writableLength <= UNREAD_BYTES_MAX) return;
    replica.unwatch(watch);
    response.end();
  };
  const watch: Watch = {
    ...scope,
    since: Math.max(next, replica.index + 1),
    tell,
    end: () => response.end(),
  };
  replica.watch(watch);
  response.on('close', () => replica.unwatch(watch));
}

function eventFrom(replica: Replica, scope: Scope, since: number): TreeEvent | undefined {
  return since > replica.index ? undefined : replica.eventSince(scope, since);
}
