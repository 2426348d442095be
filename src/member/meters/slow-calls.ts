/** The most recent slow calls of a member, which the console lists. */

export interface SlowCall {
  /** Unix time of the call's completion. */
  readonly timeMs: number;
  readonly tookMs: number;
  readonly path: string;
  /** `address:port` of the client. */
  readonly remote: string;
  /** The user, or the common name of the client's certificate. */
  readonly user: string;
  /** As in the server log: with keys, but without values and passwords. */
  readonly request: string;
  readonly responseBytes: number;
}

export const SLOW_CALLS_MAX = 50;
/** Under overload every call is slow, and describing each would add to the load. */
const PER_SECOND_MAX = 10;

export class SlowCalls {
  #calls: SlowCall[] = [];
  #second = { start: -Infinity, calls: 0, slowestMs: 0 };

  /** The newest first. */
  get recent(): readonly SlowCall[] {
    return this.#calls;
  }

  /** Keeps the first calls of each second, and then those that are twice as slow as all of them. */
  offer(nowMs: number, tookMs: number, describe: () => SlowCall): void {
    if (nowMs >= this.#second.start + 1000) this.#second = { start: nowMs, calls: 0, slowestMs: 0 };
    const second = this.#second;
    if (++second.calls > PER_SECOND_MAX && tookMs <= 2 * second.slowestMs) return;
    second.slowestMs = Math.max(second.slowestMs, tookMs);
    this.add([describe()]);
  }

  add(calls: readonly SlowCall[]): void {
    this.#calls = [...calls, ...this.#calls]
      .sort((a, b) => b.timeMs - a.timeMs)
      .slice(0, SLOW_CALLS_MAX);
  }

  /** Removes and returns all calls, which a connection thread passes to the main thread. */
  take(): SlowCall[] {
    return this.#calls.splice(0);
  }
}
