/** An inactivity timeout. Resetting it costs one clock read instead of a new timer. */
import type { Clock } from '../../base/ports/clock.ts';
import type { Scheduler, Timer } from '../../base/ports/scheduler.ts';

export class IdleTimer {
  readonly #ports: { readonly clock: Clock; readonly scheduler: Scheduler };
  readonly #limitMs: number;
  readonly #onIdle: () => void;
  #touchedMs: number;
  #timer: Timer | undefined;

  /** Starts the timer. `onIdle` is called once, after `limitMs` without a {@link touch}. */
  constructor(
    ports: { readonly clock: Clock; readonly scheduler: Scheduler },
    limitMs: number,
    onIdle: () => void,
  ) {
    this.#ports = ports;
    this.#limitMs = limitMs;
    this.#onIdle = onIdle;
    this.#touchedMs = ports.clock.monotonicMs();
    this.#arm(limitMs);
  }

  /** Records activity, which restarts the timeout. */
  touch(): void {
    this.#touchedMs = this.#ports.clock.monotonicMs();
  }

  cancel(): void {
    this.#timer?.cancel();
  }

  #arm(delayMs: number): void {
    this.#timer = this.#ports.scheduler.after(delayMs, () => {
      const idleMs = this.#ports.clock.monotonicMs() - this.#touchedMs;
      if (idleMs >= this.#limitMs) this.#onIdle();
      else this.#arm(this.#limitMs - idleMs);
    });
  }
}
