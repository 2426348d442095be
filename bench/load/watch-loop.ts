/**
 * Load of watches by a closed loop: a slot makes its next put when the one before has been
 * answered and all its events have arrived.
 */
import { BenchError } from '../bench-error.ts';
import type { ClientConnection } from '../http2/client-connection.ts';
import { ClientStream, type StreamListener } from '../http2/client-stream.ts';
import type { OutgoingMessage } from '../http2/request-sender.ts';
import type { ConnectionGroup } from './connection-group.ts';
import type { Latencies } from './latencies.ts';
import type { RequestSet } from './request-set.ts';
import { openWatches, type WatchOwner } from './watch-streams.ts';

export interface WatchLoopOptions {
  /** Puts in flight. */
  readonly clients: number;
  /** At most. */
  readonly watchStreams: number;
  /** Key of each watcher. */
  readonly watchedKeys: readonly Uint8Array[];
  /** Events that each put causes. */
  readonly fanOut: number;
  /** Puts whose values start with their index; at least as many as clients. */
  readonly puts: RequestSet;
}

export class WatchLoop implements WatchOwner {
  readonly #group: ConnectionGroup;
  readonly #options: WatchLoopOptions;
  readonly #slots: PutSlot[];
  readonly puts: RequestSet;
  readonly fanOut: number;
  /** By put: the slot that waits for its events. */
  readonly #waiting: (PutSlot | undefined)[];
  #created = 0;
  #events = 0;
  #unstarted = 0;
  #unfinished = 0;
  #next = 0;
  #latencies: Latencies | undefined;
  #done: (() => void) | undefined;

  constructor(group: ConnectionGroup, options: WatchLoopOptions) {
    this.#group = group;
    this.#options = options;
    this.puts = options.puts;
    this.fanOut = options.fanOut;
    this.#waiting = Array.from({ length: options.puts.length }, () => undefined);
    this.#slots = Array.from(
      { length: options.clients },
      (_, index) => new PutSlot(this, group.connection(index)),
    );
  }

  /** Creates the watches. */
  open(): Promise<void> {
    return this.#group.run(
      (done) => {
        this.#done = done;
        const { watchedKeys: keys, watchStreams: streams } = this.#options;
        openWatches(this, this.#group, { keys, streams });
      },
      () => this.#created,
    );
  }

  /** Makes `count` puts and waits for all their events, each with its latency from the put on. */
  async run(count: number, latencies?: Latencies): Promise<void> {
    this.#latencies = latencies;
    this.#unstarted = count;
    this.#unfinished = count;
    await this.#group.run(
      (done) => {
        this.#done = done;
        for (const slot of this.#slots) slot.next();
      },
      () => this.#events,
    );
  }

  /** Number of the next put, now `slot`'s; undefined when this run needs no more. */
  draw(slot: PutSlot): number | undefined {
    if (this.#unstarted === 0) return undefined;
    this.#unstarted--;
    // With few puts, the next one may still be under way: events are told apart by their put.
    let index = this.#next;
    while (this.#waiting[index] !== undefined) index = (index + 1) % this.puts.length;
    this.#next = (index + 1) % this.puts.length;
    this.#waiting[index] = slot;
    return index;
  }

  onCreated(): void {
    if (++this.#created === this.#options.watchedKeys.length) this.#done?.();
  }

  onEvent(put: number, receivedAtMs: number): void {
    const slot = this.#waiting[put];
    if (slot === undefined) {
      throw new BenchError('BENCH_ANSWER', `Watch: event of put ${put}, which is not under way`);
    }
    this.#events++;
    this.#latencies?.record(receivedAtMs - slot.startedAtMs);
    slot.onEvent();
  }

  complete(put: number): void {
    this.#waiting[put] = undefined;
    if (--this.#unfinished === 0) this.#done?.();
  }
}

class PutSlot implements StreamListener {
  readonly #loop: WatchLoop;
  readonly #connection: ClientConnection;
  readonly #stream = new ClientStream(this);
  readonly #message: OutgoingMessage = { bytes: new Uint8Array(0), start: 0, end: 0 };
  #put = 0;
  #answers = 0;
  #eventsAwaited = 0;
  #ended = true;
  startedAtMs = 0;

  constructor(loop: WatchLoop, connection: ClientConnection) {
    this.#loop = loop;
    this.#connection = connection;
  }

  next(): void {
    const put = this.#loop.draw(this);
    if (put === undefined) return;
    this.#put = put;
    this.#answers = 0;
    this.#eventsAwaited = this.#loop.fanOut;
    this.#ended = false;
    this.startedAtMs = performance.now();
    this.#loop.puts.select(put, this.#message);
    this.#connection.begin(this.#stream, this.#loop.puts.kind(put).path);
    this.#connection.send(this.#stream, this.#message, true);
  }

  onMessage(bytes: Uint8Array, start: number, end: number): void {
    this.#loop.puts.kind(this.#put).check(bytes, start, end, this.#put);
    this.#answers++;
  }

  onEnd(): void {
    if (this.#answers !== 1) {
      throw new BenchError('BENCH_ANSWER', `Put: ${this.#answers} answers instead of 1`);
    }
    this.#ended = true;
    this.#completeWhenAllIsThere();
  }

  onEvent(): void {
    this.#eventsAwaited--;
    this.#completeWhenAllIsThere();
  }

  #completeWhenAllIsThere(): void {
    if (!this.#ended || this.#eventsAwaited > 0) return;
    this.#loop.complete(this.#put);
    this.next();
  }
}
