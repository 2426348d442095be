/**
 * What is known about the member at one endpoint. Time passes only in ticks, so a pause of this
 * process counts as one tick of silence.
 */
import type { Rejection } from './retry-rules.ts';

export const TICK_MS = 100;

/**
 * The states, by how much calls avoid them. None is excluded: a call goes to the best endpoint that
 * is connected. A silent member may yet serve, whereas a learner or a diverged member will not.
 */
const COSTS = {
  serving: 0,
  unknown: 1,
  'no-leader': 1,
  redirect: 2,
  'not-serving': 2,
  silent: 10,
  learner: 20,
  diverged: 20,
} as const;
/** Added for the endpoint at which a call has just failed. That one still beats a silent one. */
export const RETRY_COST = 5;

export type HealthState = keyof typeof COSTS;

/** A member is silent after this many ticks, plus two round trips, without an expected response. */
const SILENT_TICKS = 4;
/** A member that is silent for this long is taken for frozen, not just busy. */
const FROZEN_TICKS = 40;
/** A member that reaches no peer redirects calls, but passes probes until it has lost its leader. */
const REDIRECT_TICKS = 10;

export class EndpointHealth {
  /** Ticks since the first request after the member's last response; -1 if there was none. */
  quietTicks = -1;
  /** Another gRPC proxy has no health service, by which it is recognized. */
  isProxy = false;
  #reported: HealthState = 'unknown';
  #redirectTicks = 0;
  /** The shortest that a probe has taken. */
  #roundTripMs: number | undefined;

  get state(): HealthState {
    if (this.quietTicks >= SILENT_TICKS + Math.round((2 * (this.#roundTripMs ?? 0)) / TICK_MS))
      return 'silent';
    return this.#redirectTicks > 0 ? 'redirect' : this.#reported;
  }

  get isLiveMember(): boolean {
    return !this.isProxy && this.quietTicks < FROZEN_TICKS;
  }

  /** Among silent members, the one that has responded last is the best. */
  get cost(): number {
    const { state } = this;
    return COSTS[state] + (state === 'silent' ? 1 - 1 / this.quietTicks : 0);
  }

  tick(): void {
    if (this.quietTicks >= 0) this.quietTicks++;
    if (this.#redirectTicks > 0) this.#redirectTicks--;
  }

  noteRequest(): void {
    if (this.quietTicks < 0) this.quietTicks = 0;
  }

  noteResponse(): void {
    this.quietTicks = -1;
  }

  noteRejection(rejection: Rejection): void {
    if (rejection === 'redirect') this.#redirectTicks = REDIRECT_TICKS;
    else this.#reported = rejection;
  }

  noteProbe(state: HealthState, roundTripMs: number): void {
    this.#reported = state;
    this.#roundTripMs = Math.min(this.#roundTripMs ?? Infinity, roundTripMs);
  }
}
