/** Remembers the members that lost leadership, or failed to take it. Times are in election timeouts. */
import type { MemberId } from '../../../base/ids.ts';

const DELAY_MIN = 60;
const FACTOR = 4;
/** Also the time after the end of a delay at which the member's failures are forgotten. */
const DELAY_MAX = 3840;

export class LeaderBackoff {
  readonly #delays = new Map<MemberId, { readonly length: number; readonly until: number }>();

  recordFailure(id: MemberId, now: number): void {
    for (const [one, { until }] of this.#delays)
      if (now >= until + DELAY_MAX) this.#delays.delete(one);
    const previous = this.#delays.get(id)?.length;
    const length = previous === undefined ? DELAY_MIN : Math.min(FACTOR * previous, DELAY_MAX);
    this.#delays.set(id, { length, until: now + length });
  }

  delayedMembers(now: number): MemberId[] {
    return [...this.#delays].flatMap(([id, { until }]) => (now < until ? id : []));
  }
}
