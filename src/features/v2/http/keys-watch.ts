/** v2 watch responses: a long poll for one event, or a stream of events. */
import type { ServerResponse } from 'node:http';
import type { Replica, Scope, TreeEvent, Watch } from '../../../v2/index.ts';
import { indexOf, TreeError } from '../../../v2/index.ts';
import type { Contain } from './contain.ts';
import { eventJson } from './keys-json.ts';

/** Buffer limit for a slow client. Above it, the response ends and the client must watch again. */
const UNREAD_BYTES_MAX: number = 4 * 1024 * 1024;

export interface WatchOptions extends Scope {
  /** The index at which the watch starts; 0 for the next event. */
  readonly since: number;
  readonly isStream: boolean;
  /** Once it is false, the response ends. A client then watches again, and is denied. */
  readonly isPermitted: () => boolean;
  /** Sets the headers. */
  readonly begin: () => void;
  readonly contain: Contain;
}

/**
 * Writes events as they occur. Once the watch is accepted, calls `begin` and flushes the headers.
 * Throws TreeError 401 if the requested events are no longer in the history.
 */
export function serveV2Watch(
  response: ServerResponse,
  replica: Replica,
  { since, isStream, begin, contain, ...scope }: WatchOptions,
): void {
  replica.counters.watchRequests++;
  let next = since === 0 ? replica.index + 1 : since;
  const first = eventFrom(replica, scope, next);
  begin();
  response.flushHeaders();
  /** While past events are being sent, new ones are read from the history too. */
  let isBehind = true;
  const end = (): void => {
    replica.unwatch(watch);
    response.end();
  };
  const isFull = (): boolean => response.writableLength > UNREAD_BYTES_MAX;
  const sendPast = (from: TreeEvent | undefined): void => {
    for (let past = from; past !== undefined; past = eventFrom(replica, scope, next)) {
      response.write(eventJson(past));
      if (!isStream) return end();
      next = indexOf(past) + 1;
      if (isFull()) return void response.once('drain', () => setImmediate(contain(resume)));
    }
    isBehind = false;
  };
  const resume = (): void => {
    if (response.writableEnded || response.destroyed) return;
    try {
      sendPast(eventFrom(replica, scope, next));
    } catch (error) {
      if (!(error instanceof TreeError)) throw error;
      // The history has moved on. The client watches again, and gets this error then.
      end();
    }
  };
  const tell = (event: TreeEvent): void => {
    if (isBehind) return;
    response.write(eventJson(event));
    if (!isStream || isFull()) end();
  };
  const watch: Watch = { ...scope, since: Math.max(next, replica.index + 1), tell, end };
  replica.watch(watch);
  response.on('close', () => replica.unwatch(watch));
  sendPast(first);
}

function eventFrom(replica: Replica, scope: Scope, since: number): TreeEvent | undefined {
  return since > replica.index ? undefined : replica.eventSince(scope, since);
}
