/**
 * Members that write to the tree at the same time take turns. Else the leader, which learns of each
 * write first, would win every race. A member that has lost one puts a ticket beside the tree, and
 * the others let it go first. Tickets are a courtesy: no write is wrong for ignoring them.
 */
import type { MemberId, Revision } from '../../base/ids.ts';
import type { Clock } from '../../base/ports/clock.ts';
import { ROW_PREFIX } from '../../v2/index.ts';
import { hexId } from '../cluster/member.ts';

const TICKET_PREFIX = `${ROW_PREFIX}turn/`;
/** When no ticket has come or gone for so long, their holders are taken for dead. */
const TURN_MS_MAX = 500;

export class Turns {
  /** The key of this member's ticket. */
  readonly ticket: string;
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  /** Tickets by their keys, with the revision at which they were made. */
  readonly #tickets = new Map<string, Revision>();
  #movedMs = 0;

  constructor(member: MemberId, clock: Pick<Clock, 'monotonicMs'>) {
    this.ticket = TICKET_PREFIX + hexId(member);
    this.#clock = clock;
  }

  get hasTicket(): boolean {
    return this.#tickets.has(this.ticket);
  }

  /** The tickets that a write of this member does away with: its own, and all before it. */
  get used(): string[] {
    const own = this.#tickets.get(this.ticket) ?? Infinity;
    return [...this.#tickets].filter(([, made]) => made <= own).map(([key]) => key);
  }

  get mayWrite(): boolean {
    if (this.used.every((key) => key === this.ticket)) return true;
    return this.#clock.monotonicMs() - this.#movedMs >= TURN_MS_MAX;
  }

  /** Takes in a committed row, which may be a ticket; `made` is 0 when it is gone. */
  note(key: string, made: Revision): void {
    if (!key.startsWith(TICKET_PREFIX)) return;
    if (made === 0) this.#tickets.delete(key);
    else this.#tickets.set(key, made);
    this.#movedMs = this.#clock.monotonicMs();
  }

  clear(): void {
    this.#tickets.clear();
  }
}
