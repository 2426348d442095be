/**
 * Remembers who made the newest revisions, and when this member applied them; and for a week, which
 * revision it had at what time. In memory of a fixed size, which a restart forgets.
 */
import type { Revision } from '../../base/ids.ts';
import type { Author } from '../../pb/generated/console.ts';
import type { LoggedRequest } from '../apply/requests.ts';
import type { ClusterMember } from '../cluster/member.ts';

export const NOTES_MAX = 262_144;
export const MARK_MS = 10_000;
const MARKS = (7 * 24 * 3600 * 1000) / MARK_MS;
const LEASE_END = 0x8000;
/** Names that are remembered; changes of further users have none. */
const USERS_MAX = 4096;

export class ChangeNotes {
  readonly #timesMs = new Float64Array(NOTES_MAX);
  /** The number of the user, with the bit LEASE_END. */
  readonly #users = new Uint16Array(NOTES_MAX);
  /** The low bits of the id of the member that took the request: they are the high ones of its id. */
  readonly #members = new Uint16Array(NOTES_MAX);
  readonly #numbers = new Map([['', 0]]);
  readonly #names = [''];
  readonly #markTimesMs = new Float64Array(MARKS);
  readonly #markRevisions = new Float64Array(MARKS);
  readonly #id = new DataView(new ArrayBuffer(8));
  #marks = 0;
  #first: Revision = 1;
  #last: Revision = 0;

  /** To be called for each revision that a request has made. */
  note(revision: Revision, { id, kind, identity }: LoggedRequest, nowMs: number): void {
    if (revision !== this.#last + 1) this.#first = revision;
    this.#last = revision;
    const at = revision % NOTES_MAX;
    this.#id.setBigUint64(0, id);
    this.#timesMs[at] = nowMs;
    this.#users[at] = this.#numberOf(identity.username) | (kind === 'leaseRevoke' ? LEASE_END : 0);
    this.#members[at] = this.#id.getUint16(0);
  }

  /** To be called every {@link MARK_MS}. */
  mark(revision: Revision, nowMs: number): void {
    this.#markTimesMs[this.#marks % MARKS] = nowMs;
    this.#markRevisions[this.#marks++ % MARKS] = revision;
  }

  authorOf(revision: Revision, members: readonly ClusterMember[]): Author | undefined {
    if (revision < this.#oldest || revision > this.#last) return undefined;
    const at = revision % NOTES_MAX;
    const user = this.#users[at] as number;
    const [member, twin] = members.filter(({ id }) => Number(id & 0xffffn) === this.#members[at]);
    return {
      timeMs: this.#timesMs[at] as number,
      user: this.#names[user & ~LEASE_END] ?? '',
      member: twin === undefined ? (member?.name ?? '') : '',
      isLeaseEnd: user >= LEASE_END,
      address: '',
    };
  }

  /** The newest revision that is known to have been there at a time; 0 for a time before all notes. */
  revisionAt(timeMs: number): Revision {
    const noted = lastUpTo(this.#timesMs, this.#oldest, this.#last, timeMs);
    const mark = lastUpTo(
      this.#markTimesMs,
      Math.max(0, this.#marks - MARKS),
      this.#marks - 1,
      timeMs,
    );
    return Math.max(
      noted ?? 0,
      mark === undefined ? 0 : (this.#markRevisions[mark % MARKS] as number),
    );
  }

  get #oldest(): Revision {
    return Math.max(this.#first, this.#last - NOTES_MAX + 1);
  }

  #numberOf(name: string): number {
    const known = this.#numbers.get(name);
    if (known !== undefined || this.#names.length === USERS_MAX) return known ?? 0;
    this.#numbers.set(name, this.#names.length);
    return this.#names.push(name) - 1;
  }
}

/** The last number from `first` to `last` whose place in a ring of ascending times is not after `timeMs`. */
function lastUpTo(
  ring: Float64Array,
  first: number,
  last: number,
  timeMs: number,
): number | undefined {
  let [low, high] = [first - 1, last];
  while (low < high) {
    const middle = Math.ceil((low + high) / 2);
    if ((ring[middle % ring.length] as number) <= timeMs) low = middle;
    else high = middle - 1;
  }
  return low < first ? undefined : low;
}
