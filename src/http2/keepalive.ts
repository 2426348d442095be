/** Detects dead peers: pings an idle connection, and closes it if nothing arrives in time. */
import { type RunningClock, runningMsSince } from '../base/running-time.ts';
export interface KeepaliveOptions {
  /** Time without input after which a PING is sent. */
  readonly keepaliveIntervalMs: number;
  /** Time without input after the PING until the connection is closed. */
  readonly keepaliveTimeoutMs: number;
}

export class Keepalive {
  readonly #options: KeepaliveOptions;
  #lastReadAtMs: number;
  #hasRead = false;
  #pingedAtMs: number | undefined;

  constructor(options: KeepaliveOptions, nowMs: number) {
    this.#options = options;
    this.#lastReadAtMs = nowMs;
  }

  /** Records input without reading the clock; the next `tick` supplies the timestamp. */
  onRead(): void {
    this.#hasRead = true;
  }

  /** Call about once a second. Returns the action that the connection must take. */
  tick(nowMs: number, clock: RunningClock): 'nothing' | 'ping' | 'close' {
    if (this.#hasRead) {
      this.#hasRead = false;
      this.#lastReadAtMs = nowMs;
      this.#pingedAtMs = undefined;
      return 'nothing';
    }
    if (this.#pingedAtMs !== undefined) {
      return runningMsSince(clock, this.#pingedAtMs) < this.#options.keepaliveTimeoutMs
        ? 'nothing'
        : 'close';
    }
    if (nowMs - this.#lastReadAtMs < this.#options.keepaliveIntervalMs) return 'nothing';
    this.#pingedAtMs = nowMs;
    return 'ping';
  }
}
