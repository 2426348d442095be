/**
 * Load by a closed loop: so many clients each make their next request when the one before has been
 * answered. All draw from one sequence.
 */
import { BenchError } from '../bench-error.ts';
import type { ClientConnection } from '../http2/client-connection.ts';
import { ClientStream, type StreamListener } from '../http2/client-stream.ts';
import type { OutgoingMessage } from '../http2/request-sender.ts';
import type { ConnectionGroup } from './connection-group.ts';
import type { Latencies } from './latencies.ts';
import type { RequestKind, RequestSource } from './request-set.ts';

export class ClosedLoop {
  readonly #group: ConnectionGroup;
  readonly #clients: number;
  readonly requests: RequestSource;
  /**
   * Those at rest stand from #first to #last, counted round, and take turns: with fewer clients than
   * connections, every connection is used. Each is made, and connects, when its first turn comes.
   */
  readonly #slots: Slot[] = [];
  readonly #slotsMax: number;
  #first = 0;
  #last = 0;
  #latencies: Latencies | undefined;
  /** Requests to start, and to finish, in this run. */
  #unstarted = 0;
  #unfinished = 0;
  /** Where the next run goes on in the set: the whole set is used before any of it twice. */
  #next = 0;
  #completed = 0;
  #writes = 0;
  #done: (() => void) | undefined;

  /** As many clients on each connection, if there are so many. */
  constructor(group: ConnectionGroup, clients: number, requests: RequestSource) {
    this.#group = group;
    this.#clients = clients;
    this.requests = requests;
    this.#slotsMax = Math.ceil(clients / group.size) * group.size;
  }

  /** Makes the next `count` requests; returns how many writes were acknowledged. */
  async run(count: number, latencies?: Latencies): Promise<number> {
    if (count === 0) return 0;
    this.#latencies = latencies;
    this.#unstarted = count;
    this.#unfinished = count;
    this.#writes = 0;
    await this.#group.run(
      (done) => {
        this.#done = done;
        for (let client = 0; client < this.#clients; client++) this.#startNext();
      },
      () => this.#completed,
    );
    return this.#writes;
  }

  /** `slot` has its answer. */
  complete(slot: Slot, writes: boolean, latencyMs: number): void {
    this.#completed++;
    this.#latencies?.record(latencyMs);
    if (writes) this.#writes++;
    this.#slots[this.#last] = slot;
    this.#last = (this.#last + 1) % this.#slotsMax;
    if (--this.#unfinished === 0) this.#done?.();
    else this.#startNext();
  }

  /** Makes the next request, if this run needs one more. */
  #startNext(): void {
    if (this.#unstarted === 0) return;
    this.#unstarted--;
    const index = this.#next;
    this.#next = index + 1 === this.requests.length ? 0 : index + 1;
    const at = this.#first;
    this.#first = (at + 1) % this.#slotsMax;
    const slot = (this.#slots[at] ??= new Slot(this, this.#group.connection(at)));
    slot.start(index);
  }
}

/** One request in flight, or none. */
class Slot implements StreamListener {
  readonly #loop: ClosedLoop;
  readonly #connection: ClientConnection;
  readonly #stream = new ClientStream(this);
  readonly #message: OutgoingMessage = { bytes: new Uint8Array(0), start: 0, end: 0 };
  #index = 0;
  /** Set by `start`, which precedes every response. */
  #kind!: RequestKind;
  #startedAtMs = 0;
  #answered = true;

  constructor(loop: ClosedLoop, connection: ClientConnection) {
    this.#loop = loop;
    this.#connection = connection;
  }

  start(index: number): void {
    this.#index = index;
    this.#answered = false;
    this.#startedAtMs = performance.now();
    this.#kind = this.#loop.requests.select(index, this.#message, this.#startedAtMs);
    const { path, streaming } = this.#kind;
    if (this.#stream.id === 0) this.#connection.begin(this.#stream, path);
    this.#connection.send(this.#stream, this.#message, !streaming);
  }

  onMessage(bytes: Uint8Array, start: number, end: number): void {
    const { path, streaming, check } = this.#kind;
    if (this.#answered) throw new BenchError('BENCH_ANSWER', `${path}: one answer too many`);
    check(bytes, start, end, this.#index);
    this.#answered = true;
    if (streaming) this.#complete();
  }

  onEnd(): void {
    const { path, streaming } = this.#kind;
    if (streaming) throw new BenchError('BENCH_ANSWER', `${path}: the server ended the stream`);
    if (!this.#answered) throw new BenchError('BENCH_ANSWER', `${path}: no answer, status OK`);
    this.#complete();
  }

  #complete(): void {
    this.#loop.complete(this, this.#kind.writes, this.#connection.receivedAtMs - this.#startedAtMs);
  }
}
