/**
 * Records the author and apply time of the newest revisions and, for a week, the revision at each
 * time. The records are fixed-size ring buffers in memory, so a restart loses them.
 */
import type { Revision } from '../../../base/ids.ts';
import type { LoggedRequest } from '../../../member/apply/requests.ts';
import type { ClusterMember } from '../../../member/cluster/member.ts';
import type { Author } from '../../../pb/generated/console.ts';

export const NOTES_MAX = 262_144;
export const MARK_MS = 10_000;
const MARKS = (7 * 24 * 3600 * 1000) / MARK_MS;
/** Number of user names that are recorded. Changes by further users have the author `?`. */
const USERS_MAX = 4096;
const OTHER_USER = 1;

/**
 * Why a lease ended. The raft log does not say: the leader proposes an expiry as a revocation by
 * root, or by nobody while auth is disabled.
 */
export type LeaseEnd = 'expiry' | 'revocation' | 'unknown';
const LEASE_ENDS = [undefined, 'expiry', 'revocation', 'unknown'] as const;

export class ChangeNotes {
  readonly #timesMs = new Float64Array(NOTES_MAX);
  /** The user's number, plus USERS_MAX times an index of LEASE_ENDS. */
  readonly #users = new Uint16Array(NOTES_MAX);
  /** The low 16 bits of the proposing member's ID, which are the high bits of the request ID. */
  readonly #members = new Uint16Array(NOTES_MAX);
  readonly #numbers = new Map([['', 0]]);
  readonly #names = ['', '?'];
  readonly #markTimesMs = new Float64Array(MARKS);
  readonly #markRevisions = new Float64Array(MARKS);
  readonly #id = new DataView(new ArrayBuffer(8));
  #marks = 0;
  #first: Revision = 1;
  #last: Revision = 0;

  /** To be called for each revision that a request has created. */
  note(
    revision: Revision,
    { id, identity }: LoggedRequest,
    nowMs: number,
    leaseEnd?: LeaseEnd,
  ): void {
    if (revision !== this.#last + 1) this.#first = revision;
    this.#last = revision;
    const at = revision % NOTES_MAX;
    this.#id.setBigUint64(0, id);
    this.#timesMs[at] = nowMs;
    this.#users[at] = this.#numberOf(identity.username) + USERS_MAX * LEASE_ENDS.indexOf(leaseEnd);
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
    const leaseEnd = LEASE_ENDS[Math.floor(user / USERS_MAX)];
    const [member, twin] = members.filter(({ id }) => Number(id & 0xffffn) === this.#members[at]);
    return {
      timeMs: this.#timesMs[at] as number,
      user: this.#names[user % USERS_MAX] ?? '',
      member: twin === undefined ? (member?.name ?? '') : '',
      isLeaseEnd: leaseEnd !== undefined,
      isExpiry: leaseEnd === 'expiry',
      isRevocation: leaseEnd === 'revocation',
    };
  }

  /** The earliest time that {@link revisionAt} resolves; 0 before the first mark. */
  get timesSinceMs(): number {
    return Math.ceil(this.#markTimesMs[this.#marks > MARKS ? this.#marks % MARKS : 0] as number);
  }

  /** The newest revision known to have existed at `timeMs`; 0 for a time before all records. */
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
    if (known !== undefined || this.#names.length === USERS_MAX) return known ?? OTHER_USER;
    this.#numbers.set(name, this.#names.length);
    return this.#names.push(name) - 1;
  }
}

/** Binary search: the last index in [first, last] whose time in `ring` is at most `timeMs`. */
function lastUpTo(
  ring: Float64Array,
  first: number,
  last: number,
  timeMs: number,
): number | undefined {
  let [low, high] = [first - 1, last];
  while (low < high) {
    // The sum of two revisions can exceed 2^53, where it is rounded.
    const middle = low + Math.ceil((high - low) / 2);
    if ((ring[middle % ring.length] as number) <= timeMs) low = middle;
    else high = middle - 1;
  }
  return low < first ? undefined : low;
}
