/** Reads the history of the keys under a prefix with a watch. */
import { RpcError } from '../../../grpc/index.ts';
import {
  Event,
  EventType,
  KeyValue,
  WatchCreateRequest,
  WatchRequest,
  WatchResponse,
  WatchService,
} from '../../../pb/index.ts';
import type { Session } from '../../client/session.ts';
import { rangeOf } from './differences.ts';

/** A server responds to a progress request only when it has sent all history. */
const PROGRESS_MS = 250;

export interface KeyEvent {
  readonly key: Uint8Array;
  readonly revision: number;
  readonly isDelete: boolean;
}

/**
 * Visits the events of the revisions `start` to `end` in order; some after `end` may follow. Resolves to the compact
 * revision if `start` is compacted. Rejects with RpcError.
 */
export type ReadHistory = (
  start: number,
  end: number,
  visit: (event: KeyEvent) => void,
) => Promise<number | undefined>;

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
              `reading the history: ${failure?.message ?? 'it has ended'}`,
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
