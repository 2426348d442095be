/** Watch calls that share watchers among them, and check what each of these gets. */
import { concatBytes } from '../../src/base/bytes.ts';
import { WatchCreateRequest, WatchRequest, WatchService } from '../../src/pb/index.ts';
import { BenchError } from '../bench-error.ts';
import type { ClientConnection } from '../http2/client-connection.ts';
import { ClientStream, type StreamListener } from '../http2/client-stream.ts';
import { framedMessage } from '../http2/message-reader.ts';
import type { ConnectionGroup } from './connection-group.ts';
import { readWatchResponse, type WatchSink } from './watch-events.ts';

/** Who is told what comes. */
export interface WatchOwner {
  onCreated(): void;
  /** `write` is the number that the stored value starts with. */
  onEvent(write: number, receivedAtMs: number): void;
}

export interface Watches {
  /** Of each watcher. */
  readonly keys: readonly Uint8Array[];
  /** Calls, at most. */
  readonly streams: number;
}

/** Begins the calls and creates all watches. */
export function openWatches(owner: WatchOwner, group: ConnectionGroup, watches: Watches): void {
  const { keys } = watches;
  const streams = Math.min(keys.length, watches.streams);
  const keysOf = Array.from({ length: streams }, (): Uint8Array[] => []);
  for (const [watcher, key] of keys.entries()) keysOf[watcher % streams]?.push(key);
  // Neighbours go to different connections.
  for (const [stream, own] of keysOf.entries()) {
    new WatchStream(owner, group.connection(stream)).open(own);
  }
}

/** One Watch call with some of the watchers. */
class WatchStream implements StreamListener, WatchSink {
  readonly #owner: WatchOwner;
  readonly #connection: ClientConnection;
  readonly #stream = new ClientStream(this);
  /** By watch id, counted from 1: revision of the last event. */
  #lastRevisions = new Float64Array(0);

  constructor(owner: WatchOwner, connection: ClientConnection) {
    this.#owner = owner;
    this.#connection = connection;
  }

  open(keys: readonly Uint8Array[]): void {
    this.#lastRevisions = new Float64Array(keys.length + 1);
    const bytes = concatBytes(
      keys.map((key, index) => {
        const watchId = BigInt(index + 1);
        const createRequest = WatchCreateRequest.create({ key, watchId });
        return framedMessage(WatchRequest.encode(WatchRequest.create({ createRequest })));
      }),
    );
    this.#connection.begin(this.#stream, WatchService.methods.Watch.path);
    this.#connection.send(this.#stream, { bytes, start: 0, end: bytes.length }, false);
  }

  onMessage(bytes: Uint8Array, start: number, end: number): void {
    readWatchResponse(bytes, start, end, this);
  }

  onEnd(): void {
    throw new BenchError('BENCH_ANSWER', 'Watch: the server ended the stream');
  }

  onCreated(): void {
    this.#owner.onCreated();
  }

  /** Revisions that only grow, and as many events as there are watchers: each got it once. */
  onEvent(watchId: number, modRevision: number, write: number): void {
    const last = this.#lastRevisions[watchId];
    if (last === undefined || modRevision <= last) {
      const text = `Watch ${watchId}: event of revision ${modRevision} behind ${last}`;
      throw new BenchError('BENCH_ANSWER', text);
    }
    this.#lastRevisions[watchId] = modRevision;
    this.#owner.onEvent(write, this.#connection.receivedAtMs);
  }
}
