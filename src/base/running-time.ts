/**
 * Time by which a process may judge others. Its own pause is no evidence about a peer, a disk or a
 * client, whose response may be waiting in a socket. So such timeouts count only *running time*.
 */
import type { Clock } from './ports/clock.ts';
import type { Scheduler, Timer } from './ports/scheduler.ts';

export type RunningClock = Pick<Clock, 'monotonicMs' | 'pausedMsSince'>;

export interface TimeoutPorts {
  readonly clock: RunningClock;
  readonly scheduler: Pick<Scheduler, 'after'>;
}

/** The time since the monotonic time `sinceMs`, without the pauses of this process. */
export function runningMsSince(clock: RunningClock, sinceMs: number): number {
  const nowMs = clock.monotonicMs();
  return nowMs - sinceMs - clock.pausedMsSince(sinceMs);
}

/** A timer in running time. Restarting it costs one clock read instead of a new timer. */
export class Timeout implements Timer {
  readonly #ports: TimeoutPorts;
  readonly #limitMs: number;
  readonly #onTimeout: () => void;
  #touchedMs: number;
  #timer: Timer | undefined;

  /** Starts the timer. `onTimeout` is called once, after `limitMs` without a {@link touch}. */
  constructor(ports: TimeoutPorts, limitMs: number, onTimeout: () => void) {
    this.#ports = ports;
    this.#limitMs = limitMs;
    this.#onTimeout = onTimeout;
    this.#touchedMs = ports.clock.monotonicMs();
    this.#arm(limitMs, this.#touchedMs + limitMs);
  }

  /** Records activity, which restarts the timeout. */
  touch(): void {
    this.#touchedMs = this.#ports.clock.monotonicMs();
  }

  cancel(): void {
    this.#timer?.cancel();
  }

  #arm(delayMs: number, armedDueMs: number): void {
    const { clock, scheduler } = this.#ports;
    this.#timer = scheduler.after(delayMs, () => {
      const dueMs = this.#touchedMs + this.#limitMs + clock.pausedMsSince(this.#touchedMs);
      const leftMs = dueMs - clock.monotonicMs();
      if (dueMs > armedDueMs && leftMs > 0) this.#arm(leftMs, dueMs);
      else this.#onTimeout();
    });
  }
}
