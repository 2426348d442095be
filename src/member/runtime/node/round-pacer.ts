/**
 * Decides when a round of leader confirmation may start while earlier ones are unconfirmed. Always
 * waiting for them would cost a call up to a second round trip, whereas starting a round for each
 * call would defeat batching.
 */
import type { Scheduler } from '../../../base/ports/scheduler.ts';

export const UNCONFIRMED_ROUNDS_MAX = 64;
/**
 * How many rounds start in one round trip. The round trip is not measured: under a steady load, the
 * unconfirmed rounds span about one.
 */
const ROUNDS_PER_ROUND_TRIP = 16;
const INTERVAL_MS_MIN = 1;

export interface RoundPacerPorts {
  readonly scheduler: Pick<Scheduler, 'after'>;
  /** If false, a round waits for the previous one, as in etcd. */
  readonly mayOverlap: () => boolean;
  /** Makes the owner call {@link RoundPacer.admit} again. */
  readonly wake: () => void;
}

export class RoundPacer {
  readonly #ports: RoundPacerPorts;
  #isArmed = false;

  constructor(ports: RoundPacerPorts) {
    this.#ports = ports;
  }

  /**
   * Whether a round may start now. `unconfirmed` is oldest first. After false, the owner must call
   * again when it is woken, and when a round ends.
   */
  admit(unconfirmed: readonly { readonly startMs: number }[], nowMs: number): boolean {
    const oldest = unconfirmed[0];
    const newest = unconfirmed.at(-1);
    if (oldest === undefined || newest === undefined) return true;
    if (unconfirmed.length >= UNCONFIRMED_ROUNDS_MAX || !this.#ports.mayOverlap()) return false;
    const intervalMs = (newest.startMs - oldest.startMs) / ROUNDS_PER_ROUND_TRIP;
    const waitMs = newest.startMs + Math.max(intervalMs, INTERVAL_MS_MIN) - nowMs;
    if (waitMs <= 0) return true;
    if (this.#isArmed) return false;
    this.#isArmed = true;
    this.#ports.scheduler.after(Math.ceil(waitMs), () => {
      this.#isArmed = false;
      this.#ports.wake();
    });
    return false;
  }
}
