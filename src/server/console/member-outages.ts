/** Tracks since when each member has been unreachable from this one, even while no page is open. */
import type { MemberId } from '../../base/ids.ts';
import type { MemberRow } from '../../pb/generated/console.ts';
import type { PeerActivity } from '../cluster/peer-activity.ts';
import type { MemberView } from '../member/member-view.ts';

export const OUTAGE_SAMPLE_MS = 1000;
/** For this long, a failed status request outweighs an open connection. */
const PROBE_VALID_MS = 15_000;

interface Outage {
  readonly sinceMs: number;
  probedMs: number;
}

export class MemberOutages {
  readonly #member: Pick<MemberView, 'cluster' | 'clock'>;
  readonly #peers: PeerActivity;
  readonly #startMs: number;
  readonly #outages = new Map<MemberId, Outage>();

  constructor(member: Pick<MemberView, 'cluster' | 'clock'>, peers: PeerActivity) {
    this.#member = member;
    this.#peers = peers;
    this.#startMs = member.clock.monotonicMs();
    this.sample(this.#startMs);
  }

  /** To be called every {@link OUTAGE_SAMPLE_MS}. */
  sample(nowMs = this.#member.clock.monotonicMs()): void {
    const { cluster } = this.#member;
    for (const [id, { probedMs }] of this.#outages) {
      const isBack = this.#peers.activeSince(id) !== undefined && nowMs > probedMs + PROBE_VALID_MS;
      if (isBack || cluster.member(id) === undefined) this.#outages.delete(id);
    }
    for (const { id } of cluster.members) {
      if (id === cluster.localId || this.#outages.has(id)) continue;
      if (this.#peers.activeSince(id) === undefined)
        this.#outages.set(id, { sinceMs: nowMs, probedMs: -Infinity });
    }
  }

  /** Records the outcome of a status request that was sent at `startMs`. */
  noteProbe(id: MemberId, hasResponded: boolean, startMs: number): void {
    const sinceMs = this.#outages.get(id)?.sinceMs ?? startMs;
    if (hasResponded) this.#outages.delete(id);
    else this.#outages.set(id, { sinceMs, probedMs: startMs });
  }

  of(id: MemberId): Pick<MemberRow, 'downMs' | 'isDownSinceStart'> {
    const nowMs = this.#member.clock.monotonicMs();
    const sinceMs = this.#outages.get(id)?.sinceMs ?? nowMs;
    return { downMs: Math.round(nowMs - sinceMs), isDownSinceStart: sinceMs === this.#startMs };
  }
}
