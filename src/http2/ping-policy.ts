/**
 * grpc-go's keepalive enforcement policy, which clients expect. A PING that arrives too early is a
 * strike. Any response sent since the previous PING resets the strikes.
 */

/** One more strike closes the connection with ENHANCE_YOUR_CALM, "too_many_pings". */
export const PING_STRIKES_MAX = 2;
/** Minimum ping interval for a client without open streams. */
export const IDLE_PING_INTERVAL_MIN_MS = 7_200_000;

export class PingPolicy {
  readonly #intervalMinMs: number;
  #lastMs = -Infinity;
  #strikes = 0;
  #isForgiven = false;

  /** `intervalMinMs` is the minimum ping interval for a client with open streams. */
  constructor(intervalMinMs: number) {
    this.#intervalMinMs = intervalMinMs;
  }

  /** Call after writing response headers or data. The next PING then resets the strikes. */
  forgive(): void {
    this.#isForgiven = true;
  }

  /** Records a PING. Returns false if the client has exceeded `PING_STRIKES_MAX`. */
  onPing(nowMs: number, hasStreams: boolean): boolean {
    const sinceMs = nowMs - this.#lastMs;
    this.#lastMs = nowMs;
    if (this.#isForgiven) {
      this.#isForgiven = false;
      this.#strikes = 0;
      return true;
    }
    const intervalMinMs = hasStreams ? this.#intervalMinMs : IDLE_PING_INTERVAL_MIN_MS;
    if (sinceMs < intervalMinMs) this.#strikes++;
    return this.#strikes <= PING_STRIKES_MAX;
  }
}
