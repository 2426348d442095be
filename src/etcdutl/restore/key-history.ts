/**
 * Reads the MVCC history of the keys under a prefix, with a watch from a past revision. Unlike a
 * Range request, a watch shows deletions and the revisions at which they happened.
 */
import { RpcError } from '../../grpc/index.ts';
import {
  Event,
  EventType,
  KeyValue,
  WatchCreateRequest,
  WatchRequest,
  WatchResponse,
  WatchService,
} from '../../pb/index.ts';
import type { Session } from '../../server/client/session.ts';
import { rangeOf } from './differences.ts';

/**
 * Interval of progress requests. If the last revision did not touch the prefix, only a progress
 * response shows that all events have arrived. A server ignores the request while the watcher is
 * unsynced, so it has to be repeated.
 */
const PROGRESS_MS = 250;

export interface KeyEvent {
  readonly key: Uint8Array;
  readonly revision: number;
  readonly isDelete: boolean;
}

/**
 * Calls `visit` for the events of the revisions [start, end] in order, and possibly for some later
 * ones. Resolves to undefined, or to the compact revision if the watch was canceled because history
 * that it needs is compacted. Rejects with RpcError.
 */
export type ReadHistory = (
  start: number,
  end: number,
  visit: (event: KeyEvent) => void,
) => Promise<number | undefined>;

/** Each call of the returned function opens its own watch stream, and cancels it when done. */
export function historyOf(session: Pick<Session, 'open'>, prefix: Uint8Array): ReadHistory {
  return (startRevision, end, visit) => {
    let reached = 0;
    let stop: () => void;
    return new Promise<number | undefined>((resolve, reject) => {
      const call = session.open(WatchService.methods.Watch.path, {
        onEnd: (failure) =>
          reject(
            new RpcError(
              failure?.code ?? 'Unavailable',
              `failed to read the key history: ${failure?.message ?? 'the watch stream was closed'}`,
            ),
          ),
        onMessage: (message) => {
          const { created, canceled, cancelReason, compactRevision, events, header } =
            WatchResponse.decode(message);
          if (compactRevision > 0) return resolve(compactRevision);
          if (canceled) return reject(new RpcError('Aborted', cancelReason));
          for (const event of events.map(keyEventOf)) {
            reached = event.revision;
            visit(event);
          }
          // A progress response: all events up to its revision have been sent.
          if (events.length === 0 && !created) reached = header?.revision ?? 0;
          if (reached >= end) resolve(undefined);
        },
      });
      const send = (fields: Partial<WatchRequest>): boolean =>
        call.send(WatchRequest.encode(WatchRequest.create(fields)));
      const timer = setInterval(() => send({ progressRequest: {} }), PROGRESS_MS);
      send({ createRequest: WatchCreateRequest.create({ ...rangeOf(prefix), startRevision }) });
      stop = () => {
        clearInterval(timer);
        call.cancel();
      };
    }).finally(() => stop());
  };
}

function keyEventOf(bytes: Uint8Array): KeyEvent {
  const { type, kv } = Event.decode(bytes);
  const { key, modRevision } = kv === undefined ? KeyValue.create({}) : KeyValue.decode(kv);
  return { key, revision: modRevision, isDelete: type === EventType.DELETE };
}
