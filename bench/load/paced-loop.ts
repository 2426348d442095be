/**
 * Load at a steady pace, whatever the answers take: what a closed loop hides, since it waits with
 * the server, shows here as latency. Counted from when a request was due, not from when it was sent.
 */
import { BenchError } from '../bench-error.ts';
import type { ClientConnection } from '../http2/client-connection.ts';
import { ClientStream, type StreamListener } from '../http2/client-stream.ts';
import type { OutgoingMessage } from '../http2/request-sender.ts';
import type { ConnectionGroup } from './connection-group.ts';
import type { RequestKind, RequestSource } from './request-set.ts';
import { Stretch } from './stretch.ts';

/** Requests without an answer; one more ends the run as BENCH_STALLED. */
export const IN_FLIGHT_MAX = 20_000;
const TURN_MS = 1;

export interface PacedLoopOptions {
  readonly perSecond: number;
  /** {@link IN_FLIGHT_MAX} unless given. */
  readonly inFlightMax?: number;
  readonly requests: RequestSource;
  /**
   * True: requests use the connections round robin. By default a request reuses the connection of the
   * latest response, so a light load reaches only one member.
   */
  readonly isRoundRobin?: boolean;
  /** True: errors are counted, and the load goes on. They end the run unless given. */
  readonly toleratesErrors?: boolean;
}

export class PacedLoop {
  readonly #group: ConnectionGroup;
  readonly #requests: RequestSource;
  readonly #isRoundRobin: boolean;
  readonly #perMs: number;
  readonly #inFlightMax: number;
  readonly #toleratesErrors: boolean;
  readonly #free: PacedSlot[] = [];
  #stretch = new Stretch();
  #timer: NodeJS.Timeout | undefined;
  #startedAtMs = 0;
  #sent = 0;
  #answered = 0;
  #slots = 0;
  #isStopping = false;
  #done: (() => void) | undefined;
  #fail: ((error: unknown) => void) | undefined;
  /** Writes that were acknowledged. */
  writes = 0;
  /** Writes that were answered with an error: they may have been done all the same. */
  writesRefused = 0;

  constructor(group: ConnectionGroup, options: PacedLoopOptions) {
    const { perSecond, requests } = options;
    this.#inFlightMax = options.inFlightMax ?? IN_FLIGHT_MAX;
    this.#toleratesErrors = options.toleratesErrors === true;
    this.#isRoundRobin = options.isRoundRobin === true;
    this.#group = group;
    this.#requests = requests;
    this.#perMs = perSecond / 1000;
  }

  /**
   * Sends for as long as `action` takes, and resolves with its result when all is answered; rejects
   * as it does, and like {@link ConnectionGroup.run}.
   */
  async during<T>(action: () => Promise<T>): Promise<T> {
    const running = this.#run();
    const acting = action().finally(() => this.#stop());
    // Even if it rejects, what is under way comes to its end first.
    await Promise.all([running, acting.catch(() => undefined)]);
    return acting;
  }

  /** Requests without an answer. */
  get inFlight(): number {
    return this.#sent - this.#answered;
  }

  /** Requests that are due from now on count in the stretch returned. */
  measure(): Stretch {
    this.#stretch = new Stretch();
    return this.#stretch;
  }

  async #run(): Promise<void> {
    const failed = new Promise<never>((_resolve, reject) => {
      this.#fail = reject;
    });
    const running = this.#group.run(
      (done) => {
        this.#done = done;
        this.#startedAtMs = performance.now();
        this.#timer = setInterval(() => this.#turn(), TURN_MS);
      },
      () => this.#answered,
    );
    try {
      await Promise.race([running, failed]);
    } finally {
      clearInterval(this.#timer);
    }
  }

  #stop(): void {
    this.#isStopping = true;
    clearInterval(this.#timer);
    this.#endIfAnswered();
  }

  #turn(): void {
    try {
      this.#sendDue();
    } catch (error) {
      this.#fail?.(error);
    }
  }

  #sendDue(): void {
    // Request 0 is due at the start. Sending it an interval later would add that to every latency.
    const due = Math.floor((performance.now() - this.#startedAtMs) * this.#perMs) + 1;
    for (; this.#sent < due; this.#sent++) {
      const slot = this.#free.pop() ?? this.#newSlot();
      const dueAtMs = this.#startedAtMs + this.#sent / this.#perMs;
      if (this.#isRoundRobin) slot.connection = this.#group.connection(this.#sent);
      slot.send(this.#sent % this.#requests.length, dueAtMs, this.#stretch);
    }
    this.#group.flush();
  }

  #newSlot(): PacedSlot {
    if (this.#slots === this.#inFlightMax) {
      throw new BenchError('BENCH_STALLED', `${this.#inFlightMax} requests without an answer`);
    }
    const connection = this.#group.connection(this.#slots++);
    return new PacedSlot(connection, this.#requests, (slot, writes, error) => {
      if (error !== undefined && !this.#toleratesErrors) throw error;
      this.#free.push(slot);
      this.#answered++;
      if (writes && error === undefined) this.writes++;
      else if (writes) this.writesRefused++;
      this.#endIfAnswered();
    });
  }

  #endIfAnswered(): void {
    if (this.#isStopping && this.inFlight === 0) this.#done?.();
  }
}

type Answered = (slot: PacedSlot, writes: boolean, error: BenchError | undefined) => void;

/** One request in flight, or none. */
class PacedSlot implements StreamListener {
  /** May change between two requests. */
  connection: ClientConnection;
  readonly #requests: RequestSource;
  readonly #answered: Answered;
  readonly #stream = new ClientStream(this);
  readonly #message: OutgoingMessage = { bytes: new Uint8Array(0), start: 0, end: 0 };
  #index = 0;
  /** Set by `send`, which precedes every response. */
  #kind!: RequestKind;
  #dueAtMs = 0;
  #stretch: Stretch | undefined;

  constructor(connection: ClientConnection, requests: RequestSource, answered: Answered) {
    this.connection = connection;
    this.#requests = requests;
    this.#answered = answered;
  }

  send(index: number, dueAtMs: number, stretch: Stretch): void {
    this.#index = index;
    this.#dueAtMs = dueAtMs;
    this.#stretch = stretch;
    this.#kind = this.#requests.select(index, this.#message, dueAtMs);
    this.connection.begin(this.#stream, this.#kind.path);
    this.connection.send(this.#stream, this.#message, true);
  }

  get #latencyMs(): number {
    return this.connection.receivedAtMs - this.#dueAtMs;
  }

  onMessage(bytes: Uint8Array, start: number, end: number): void {
    this.#kind.check(bytes, start, end, this.#index);
  }

  onEnd(): void {
    this.#end(undefined);
  }

  onRefusal(error: BenchError): void {
    this.#end(error);
  }

  #end(error: BenchError | undefined): void {
    this.#stretch?.record(this.#latencyMs, error !== undefined);
    this.#answered(this, this.#kind.writes, error);
  }
}
