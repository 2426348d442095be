/**
 * Fair queueing for members that write to the v2 tree concurrently. Without it the leader, which
 * sees each commit first, would win every race. A member that loses a race writes a ticket key, and
 * the others let it go first. Tickets affect only fairness, not correctness.
 */
import type { MemberId, Revision } from '../../base/ids.ts';
import type { Clock } from '../../base/ports/clock.ts';
import { hexId } from '../../member/cluster/member.ts';
import { ROW_PREFIX } from '../../v2/index.ts';

const TICKET_PREFIX = `${ROW_PREFIX}turn/`;
/** A v3 client can put other keys there, whose deletion might not fit into a transaction. */
const MEMBER_ID = /^[\da-f]{1,16}$/;
/**
 * If no ticket is created or deleted for this long, the members ahead in the queue are presumed
 * dead, and this member writes without waiting for them.
 */
const TURN_MS_MAX = 500;

export class Turns {
  /** The v3 key that this member creates to join the queue of writers. */
  readonly ticket: string;
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  /** The create revision of each ticket, by key. */
  readonly #tickets = new Map<string, Revision>();
  #lastChangeMs = 0;

  constructor(member: MemberId, clock: Pick<Clock, 'monotonicMs'>) {
    this.ticket = TICKET_PREFIX + hexId(member);
    this.#clock = clock;
  }

  get hasTicket(): boolean {
    return this.#tickets.has(this.ticket);
  }

  /** The tickets that this member's next write deletes: its own and all older ones. */
  get used(): string[] {
    const own = this.#tickets.get(this.ticket) ?? Infinity;
    return [...this.#tickets]
      .filter(([, createRevision]) => createRevision <= own)
      .map(([key]) => key);
  }

  get mayWrite(): boolean {
    if (this.used.every((key) => key === this.ticket)) return true;
    return this.#clock.monotonicMs() - this.#lastChangeMs >= TURN_MS_MAX;
  }

  /** Tracks a committed row if it is a ticket. `createRevision` is 0 for a deletion. */
  note(key: string, createRevision: Revision): void {
    if (!key.startsWith(TICKET_PREFIX) || !MEMBER_ID.test(key.slice(TICKET_PREFIX.length))) return;
    if (createRevision === 0) this.#tickets.delete(key);
    else this.#tickets.set(key, createRevision);
    this.#lastChangeMs = this.#clock.monotonicMs();
  }

  clear(): void {
    this.#tickets.clear();
  }
}
