/**
 * Reads the MVCC history of the keys under a prefix, with a watch from a past revision. Unlike a
 * Range request, a watch shows deletions and the revisions at which they happened.
 */
import { EMPTY_BYTES, equalBytes } from '../../base/bytes.ts';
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
import { ProgressProbe } from '../../server/client/progress-probe.ts';
import type { Session } from '../../server/client/session.ts';
import { rangeOf } from './differences.ts';

/**
 * Interval of progress requests. If the last revision did not touch the prefix, only a progress
 * response shows that all events have arrived. A server ignores the request while the watcher is
 * unsynced, so it has to be repeated.
 */
export const PROGRESS_MS = 250;
/** After this many intervals without an event, the server is taken to report no progress. */
export const SILENT_INTERVALS_MAX = 20;
/** The IDs that a server gives to the first two watchers of a stream. */
const [PREFIX_WATCHER, WITNESS] = [0n, 1n];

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

interface WatchCall {
  send(message: Uint8Array): unknown;
  cancel(): void;
}

interface WatchSession {
  open(path: string, events: Parameters<Session['open']>[1]): WatchCall;
}

/** Each call of the returned function opens its own watch stream, and cancels it when done. */
export function historyOf(
  session: WatchSession,
  prefix: Uint8Array,
  { isOneKey = false } = {},
): ReadHistory {
  return (start, end, visit) => {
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
        onMessage: (message) => read.receive(WatchResponse.decode(message)),
      });
      const read = new HistoryRead(
        call,
        { prefix, isOneKey, start, end },
        { visit, resolve, reject },
      );
      const timer = setInterval(() => read.poll(), PROGRESS_MS);
      stop = () => {
        clearInterval(timer);
        call.cancel();
      };
    }).finally(() => stop());
  };
}

interface HistoryRequest {
  readonly prefix: Uint8Array;
  /** Only the key that equals the prefix is read. */
  readonly isOneKey: boolean;
  readonly start: number;
  readonly end: number;
}

interface HistoryListener {
  readonly visit: (event: KeyEvent) => void;
  readonly resolve: (compactRevision: number | undefined) => void;
  readonly reject: (error: RpcError) => void;
}

/**
 * Old releases of etcd report progress too early, and some proxies report none. A second watcher,
 * the witness, then watches all keys. It gets an event for every revision, and so finds the last
 * one that changed the prefix.
 */
class HistoryRead {
  readonly #call: WatchCall;
  readonly #request: HistoryRequest;
  readonly #listener: HistoryListener;
  readonly #probe: ProgressProbe;
  #isCreated = false;
  /** All events up to this revision have been visited. */
  #reached: number;
  #silentIntervals = 0;
  #witness: 'none' | 'open' | 'denied' = 'none';
  /** The last complete revision that the witness has seen, and the last that changed the prefix. */
  readonly #witnessed = { revision: 0, lastChange: 0 };

  constructor(call: WatchCall, request: HistoryRequest, listener: HistoryListener) {
    this.#call = call;
    this.#request = request;
    this.#listener = listener;
    this.#probe = new ProgressProbe(call);
    // Revision 1 is that of an empty cluster, and has no event.
    this.#reached = Math.max(request.start - 1, 1);
    const range = request.isOneKey ? { key: request.prefix } : rangeOf(request.prefix);
    this.#watch({ ...range, startRevision: request.start });
  }

  poll(): void {
    if (!this.#isCreated) return;
    const { isPremature } = this.#probe;
    const isSilent = ++this.#silentIntervals >= SILENT_INTERVALS_MAX;
    if (!isPremature) this.#send({ progressRequest: {} });
    if (this.#witness === 'none' && (isPremature || isSilent)) {
      this.#witness = 'open';
      this.#watch({ ...rangeOf(EMPTY_BYTES), startRevision: this.#reached + 1, fragment: true });
    } else if (this.#witness === 'denied' && isPremature && isSilent) {
      const message =
        'failed to read the key history: etcd before 3.4.25 and 3.5.8 shows where it ends only to a user who may read all keys';
      this.#listener.reject(new RpcError('PermissionDenied', message));
    }
  }

  receive(response: WatchResponse): void {
    if (this.#probe.observe(response)) return;
    const { created, canceled, cancelReason, compactRevision, events, header, watchId } = response;
    const { resolve, reject } = this.#listener;
    this.#isCreated = true;
    if (compactRevision > 0) return resolve(compactRevision);
    if (canceled && created && this.#witness === 'open') this.#witness = 'denied';
    else if (canceled) return reject(new RpcError('Aborted', cancelReason));
    else if (watchId === WITNESS) this.#onWitnessed(response);
    else if (watchId === PREFIX_WATCHER) this.#onEvents(events);
    else if (!created) this.#reached = Math.max(this.#reached, header?.revision ?? 0);
    const [{ end }, { revision, lastChange }] = [this.#request, this.#witnessed];
    if (this.#reached >= (revision >= end ? lastChange : end)) resolve(undefined);
  }

  #onEvents(events: readonly Uint8Array[]): void {
    this.#silentIntervals = 0;
    for (const event of events.map(keyEventOf)) {
      this.#reached = event.revision;
      this.#listener.visit(event);
    }
  }

  #onWitnessed({ events, fragment }: WatchResponse): void {
    const { prefix, isOneKey } = this.#request;
    for (const { key, revision } of events.map(keyEventOf)) {
      this.#witnessed.revision = fragment ? revision - 1 : revision;
      if (equalBytes(isOneKey ? key : key.subarray(0, prefix.length), prefix))
        this.#witnessed.lastChange = revision;
    }
  }

  #watch(fields: Partial<WatchCreateRequest>): void {
    this.#send({ createRequest: WatchCreateRequest.create(fields) });
  }

  #send(fields: Partial<WatchRequest>): void {
    this.#call.send(WatchRequest.encode(WatchRequest.create(fields)));
  }
}

function keyEventOf(bytes: Uint8Array): KeyEvent {
  const { type, kv } = Event.decode(bytes);
  const { key, modRevision } = kv === undefined ? KeyValue.create({}) : KeyValue.decode(kv);
  return { key, revision: modRevision, isDelete: type === EventType.DELETE };
}
