/**
 * Passes completed calls to the request log, in one batch per turn, so that a call needs no clock
 * read of its own at its start or its end.
 */
import type { Clock } from '../base/ports/clock.ts';
import type { Scheduler } from '../base/ports/scheduler.ts';
import { responsePages } from '../base/response-pages.ts';
import type { RpcFailure } from './status.ts';

/** A call that reached its handler, and has completed. */
export interface EndedCall {
  /** For example, `/etcdserverpb.KV/Put`. */
  readonly path: string;
  readonly kind: 'unary' | 'server-stream' | 'bidi';
  /** `address:port` of the client. */
  readonly peer: string;
  /** Common name of the client's verified certificate. */
  readonly clientCommonName: string | undefined;
  /** Set if the call did not arrive on a client port. */
  readonly via?: 'console' | undefined;
  /** The caller's user name, if it is known. */
  readonly user: string | undefined;
  /** The kind of read of a read-only call; undefined if it was rejected before that was known. */
  readonly reads: 'range' | 'txn' | undefined;
  /** Whether it was a txn or delete that changed keys. */
  readonly changedKeys?: boolean;
  /** Monotonic time of the turn in which the call arrived. */
  readonly startMs: number;
  /** The request; undefined for a bidi call. */
  readonly request: Uint8Array | undefined;
  /** The response of a unary call that succeeded, in chunks; only its start, if it was sent in parts. */
  readonly response: readonly Uint8Array[] | undefined;
  /** The length of a response that was sent in parts. */
  readonly spooledBytes?: number | undefined;
  /** When a response in parts was ready, in monotonic time, less its waits for the client. */
  readonly readyMs?: number | undefined;
  /** Of a server stream: the bytes of its messages, and how long it has waited for its client to read. */
  readonly streamedBytes?: number;
  readonly blockedMs?: number;
  /** The error status; undefined if the call succeeded. */
  readonly failure: RpcFailure | undefined;
  /** The first value of a non-binary metadata key (lower case). */
  metadata(name: string): string | undefined;
}

/** Receives each call once, after its response is queued. The response is valid until it returns. `endMs` is monotonic time. */
export type CallRecorder = (calls: readonly EndedCall[], endMs: number) => void;

/** Receives a response that a unary call's handler gave after the call was cancelled. */
export type LateReplyRecorder = (call: EndedCall, response: readonly Uint8Array[]) => void;

export interface EndedCallsPorts {
  readonly clock: Pick<Clock, 'monotonicMs'>;
  readonly scheduler: Pick<Scheduler, 'defer'>;
  /**
   * Takes ownership of the pages that were sent in a turn, to return them to the thread that fills
   * them. Without it, they are reused on this thread.
   */
  readonly returnPages?: ((pages: ArrayBuffer[]) => void) | undefined;
  readonly recordLate?: LateReplyRecorder | undefined;
}

export class EndedCalls {
  readonly recordLate: LateReplyRecorder | undefined;
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  readonly #scheduler: Pick<Scheduler, 'defer'>;
  readonly #record: CallRecorder | undefined;
  readonly #returnPages: EndedCallsPorts['returnPages'];
  #calls: EndedCall[] = [];
  readonly #sentPages: Uint8Array[] = [];
  /** Caches `turnMs` until the end of the turn. */
  #turnMs: number | undefined;
  #isTurnEnding = false;

  constructor(ports: EndedCallsPorts, record: CallRecorder | undefined) {
    this.recordLate = ports.recordLate;
    this.#returnPages = ports.returnPages;
    this.#clock = ports.clock;
    this.#scheduler = ports.scheduler;
    this.#record = record;
  }

  /** Monotonic time, read once per turn: all requests of a turn have waited since its start. */
  get turnMs(): number {
    if (this.#turnMs === undefined) {
      this.#turnMs = this.#clock.monotonicMs();
      this.#endTurnLater();
    }
    return this.#turnMs;
  }

  add(call: EndedCall): void {
    if (this.#record === undefined) return;
    this.#calls.push(call);
    this.#endTurnLater();
  }

  /** Frees a page of a response that has been sent, once the request log has read that response. */
  readonly releasePage = (chunk: Uint8Array): void => {
    if (!responsePages.endsPage(chunk)) return;
    this.#sentPages.push(chunk);
    this.#endTurnLater();
  };

  #endTurnLater(): void {
    if (this.#isTurnEnding) return;
    this.#isTurnEnding = true;
    this.#scheduler.defer(() => this.#endTurn());
  }

  #endTurn(): void {
    const calls = this.#calls;
    this.#isTurnEnding = false;
    this.#turnMs = undefined;
    if (calls.length > 0) {
      this.#calls = [];
      this.#record?.(calls, this.#clock.monotonicMs());
    }
    if (this.#sentPages.length === 0) return;
    const pages = this.#sentPages.splice(0);
    if (this.#returnPages === undefined) for (const page of pages) responsePages.release(page);
    else this.#returnPages(pages.map(({ buffer }) => buffer as ArrayBuffer));
  }
}
