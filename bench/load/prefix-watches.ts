/**
 * Watches of prefixes as a kube-apiserver has them for its caches, each on a connection of its own.
 * It asks for progress now and then, by which it knows that it has seen everything up to a revision.
 */
import { fromLatin1 } from '../../src/base/bytes.ts';
import {
  Event,
  EventType,
  KeyValue,
  WatchCreateRequest,
  WatchProgressRequest,
  WatchRequest,
  WatchResponse,
  WatchService,
} from '../../src/pb/index.ts';
import { BenchError } from '../bench-error.ts';
import type { ClientConnection } from '../http2/client-connection.ts';
import { ClientStream, type StreamListener } from '../http2/client-stream.ts';
import { framedMessage } from '../http2/message-reader.ts';
import { ConnectionGroup, type Endpoint } from './connection-group.ts';

export interface WatchedPrefix {
  readonly prefix: string;
  readonly rangeEnd: Uint8Array;
}

export interface PrefixWatchOptions {
  /** Interval between the progress requests of one watch; 100 ms unless given. */
  readonly progressMs?: number;
  /** Called for each put event. `value` is valid only during the call. */
  readonly onPut?: (value: Uint8Array, receivedAtMs: number) => void;
}

/** Between two requests for progress: as often as a kube-apiserver makes them when a read waits. */
const PROGRESS_MS = 100;

export class PrefixWatches {
  readonly #group: ConnectionGroup;
  readonly #watches: readonly PrefixWatch[];
  readonly #progressMs: number;
  #asking: NodeJS.Timeout | undefined;
  /** Messages from the server. */
  #told = 0;
  /** Called at each message, while something is waited for. */
  #onTold: (() => void) | undefined;

  constructor(
    endpoints: readonly Endpoint[],
    prefixes: readonly WatchedPrefix[],
    { progressMs = PROGRESS_MS, onPut }: PrefixWatchOptions = {},
  ) {
    const group = new ConnectionGroup(endpoints, prefixes.length);
    const onTold = (): void => {
      this.#told++;
      this.#onTold?.();
    };
    this.#group = group;
    this.#progressMs = progressMs;
    this.#watches = prefixes.map(
      (prefix, at) => new PrefixWatch(group.connection(at), prefix, onTold, onPut),
    );
  }

  /** Resolves when the server has created all watches. */
  async open(): Promise<void> {
    await this.#until(
      () => this.#watches.every(({ isCreated }) => isCreated),
      () => {
        for (const watch of this.#watches) watch.create();
      },
    );
    this.#askProgressEvery(this.#progressMs);
  }

  /** Says that a write below the prefix was acknowledged. */
  expect(prefix: number, revision: number): void {
    this.#watches[prefix]?.expect(revision);
  }

  /**
   * Resolves when every watch has been told that it has all up to `revision`. Throws BENCH_ANSWER
   * unless those are the events of the writes that were acknowledged, each once and in order.
   * A watch may have up to `doubtful` other events: a write that failed may still have been applied.
   */
  async settle(revision: number, doubtful = 0): Promise<void> {
    // A watch that lags ignores a progress request, and the next regular one may be far off.
    this.#askProgressEvery(PROGRESS_MS);
    await this.#until(
      () => this.#watches.every(({ progress }) => progress >= revision),
      () => this.#askProgress(),
    );
    this.#askProgressEvery(this.#progressMs);
    for (const watch of this.#watches) watch.check(doubtful);
  }

  close(): void {
    clearInterval(this.#asking);
    this.#group.close();
  }

  #until(isSo: () => boolean, start: () => void): Promise<void> {
    return this.#group
      .run(
        (done) => {
          this.#onTold = () => {
            if (isSo()) done();
          };
          start();
        },
        () => this.#told,
      )
      .finally(() => {
        this.#onTold = undefined;
      });
  }

  /** One watch at a time: a burst from all of them would show in the latency of other requests. */
  #askProgressEvery(intervalMs: number): void {
    let next = 0;
    clearInterval(this.#asking);
    this.#asking = setInterval(() => {
      this.#watches[next++ % this.#watches.length]?.askProgress();
      this.#group.flush();
    }, intervalMs / this.#watches.length);
  }

  #askProgress(): void {
    for (const watch of this.#watches) watch.askProgress();
  }
}

const PROGRESS_REQUEST = framedMessage(
  WatchRequest.encode(WatchRequest.create({ progressRequest: WatchProgressRequest.create({}) })),
);

class PrefixWatch implements StreamListener {
  readonly #connection: ClientConnection;
  readonly #prefix: WatchedPrefix;
  readonly #onTold: () => void;
  readonly #stream = new ClientStream(this);
  readonly #onPut: PrefixWatchOptions['onPut'];
  /** Revisions of acknowledged writes whose event has not arrived yet. */
  readonly #awaited = new Set<number>();
  /** Revisions of events whose write has not been acknowledged yet. */
  readonly #unacknowledged = new Set<number>();
  #last = 0;
  isCreated = false;
  /** No event up to this revision is to come any more. */
  progress = 0;

  constructor(
    connection: ClientConnection,
    prefix: WatchedPrefix,
    onTold: () => void,
    onPut: PrefixWatchOptions['onPut'],
  ) {
    this.#onPut = onPut;
    this.#connection = connection;
    this.#prefix = prefix;
    this.#onTold = onTold;
  }

  create(): void {
    const { prefix, rangeEnd } = this.#prefix;
    const key = fromLatin1(prefix);
    const createRequest = WatchCreateRequest.create({ key, rangeEnd, prevKv: true });
    this.#connection.begin(this.#stream, WatchService.methods.Watch.path);
    this.#send(framedMessage(WatchRequest.encode(WatchRequest.create({ createRequest }))));
  }

  expect(revision: number): void {
    if (!this.#unacknowledged.delete(revision)) this.#awaited.add(revision);
  }

  /** Answered when the watch has all that there is, and not at all if it is behind. */
  askProgress(): void {
    this.#send(PROGRESS_REQUEST);
  }

  onMessage(bytes: Uint8Array, start: number, end: number): void {
    const { header, created, canceled, cancelReason, events } = WatchResponse.decode(
      bytes.subarray(start, end),
    );
    if (canceled) throw this.#wrong(`cancelled: ${cancelReason}`);
    for (const event of events) this.#take(Event.decode(event));
    if (created) this.isCreated = true;
    else if (events.length === 0) this.progress = header?.revision ?? 0;
    this.#onTold();
  }

  onEnd(): void {
    throw this.#wrong('the server ended the stream');
  }

  /** Throws BENCH_ANSWER unless each expected event has come, and at most `doubtful` others. */
  check(doubtful: number): void {
    const [missing] = this.#awaited;
    if (missing !== undefined) throw this.#wrong(`no event of revision ${missing}`);
    const { size } = this.#unacknowledged;
    if (size > doubtful) throw this.#wrong(`${size} events without an acknowledged write`);
    this.#unacknowledged.clear();
  }

  #take({ type, kv, prevKv }: Event): void {
    const { modRevision, createRevision, value } = KeyValue.decode(kv ?? new Uint8Array(0));
    const last = Math.max(this.#last, this.progress);
    if (modRevision <= last) throw this.#wrong(`event of ${modRevision} behind ${last}`);
    if ((prevKv === undefined) !== (createRevision === modRevision)) {
      throw this.#wrong(`event of ${modRevision} with the value of another one before it`);
    }
    this.#last = modRevision;
    if (!this.#awaited.delete(modRevision)) this.#unacknowledged.add(modRevision);
    if (type === EventType.PUT) this.#onPut?.(value, this.#connection.receivedAtMs);
  }

  #send(bytes: Uint8Array): void {
    this.#connection.send(this.#stream, { bytes, start: 0, end: bytes.length }, false);
  }

  #wrong(text: string): BenchError {
    return new BenchError('BENCH_ANSWER', `Watch of ${this.#prefix.prefix}: ${text}`);
  }
}
