/**
 * Hands the calls that have completed to their observer, all of a turn at once: so that
 * a call costs no look at the clock of its own, neither when it begins nor when it ends.
 */
import type { Clock } from '../base/ports/clock.ts';
import type { Scheduler } from '../base/ports/scheduler.ts';
import type { RpcFailure } from './status.ts';

/** A call that reached its handler, and has ended. */
export interface EndedCall {
  /** As `/etcdserverpb.KV/Put`. */
  readonly path: string;
  readonly kind: 'unary' | 'server-stream' | 'bidi';
  /** `address:port` of the client. */
  readonly peer: string;
  /** Common name of the client's verified certificate. */
  readonly clientCommonName: string | undefined;
  /** The way by which the call came, if not by a client port. */
  readonly via?: 'console' | undefined;
  /** Name of the user who called, if that was found out. */
  readonly user: string | undefined;
  /** The call's kind of read, if it did nothing else; undefined, too, if it was refused before. */
  readonly reads: 'range' | 'txn' | undefined;
  /** Whether it was a txn or delete that changed keys. */
  readonly changedKeys?: boolean;
  /** Monotonic time at which the turn began that the call came in. */
  readonly startMs: number;
  /** The request; undefined for a call that could send more than one. */
  readonly request: Uint8Array | undefined;
  /** The response of a unary call that succeeded, in chunks; only the first, if it was spooled. */
  readonly response: readonly Uint8Array[] | undefined;
  /** The length of a response that was spooled. */
  readonly spooledBytes?: number | undefined;
  /** The failure that ended the call; undefined when it went well. */
  readonly failure: RpcFailure | undefined;
  /** First value of a request header that is text, by lower-case name. */
  metadata(name: string): string | undefined;
}

/** Gets each call once, when its answer is on its way; `endMs` is monotonic time. */
export type CallRecorder = (calls: readonly EndedCall[], endMs: number) => void;

export class EndedCalls {
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  readonly #scheduler: Pick<Scheduler, 'defer'>;
  readonly #record: CallRecorder | undefined;
  #calls: EndedCall[] = [];
  /** The time of this turn, once somebody has asked for it. */
  #turnMs: number | undefined;
  #isTurnEnding = false;

  constructor(
    ports: {
      readonly clock: Pick<Clock, 'monotonicMs'>;
      readonly scheduler: Pick<Scheduler, 'defer'>;
    },
    record: CallRecorder | undefined,
  ) {
    this.#clock = ports.clock;
    this.#scheduler = ports.scheduler;
    this.#record = record;
  }

  /** Monotonic time, looked at once a turn: what was read in a turn has waited since it began. */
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

  #endTurnLater(): void {
    if (this.#isTurnEnding) return;
    this.#isTurnEnding = true;
    this.#scheduler.defer(() => this.#endTurn());
  }

  #endTurn(): void {
    const calls = this.#calls;
    this.#isTurnEnding = false;
    this.#turnMs = undefined;
    if (calls.length === 0) return;
    this.#calls = [];
    this.#record?.(calls, this.#clock.monotonicMs());
  }
}
