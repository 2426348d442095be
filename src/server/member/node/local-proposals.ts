/**
 * Maps the entries that this member appended as leader back to their decoded requests, so that
 * applying them needs no decoding, which would cost 8% of a put. An index and a term identify one
 * entry (Log Matching, Raft §5.3), so a match on both is safe across leader changes.
 */
import type { Identity } from '../../../auth/index.ts';
import { assert } from '../../../base/assert.ts';
import type { LogIndex, Term } from '../../../base/ids.ts';
import type { Entry } from '../../../pb/index.ts';
import type { LoggedRequest, Outcome, RequestKind, RequestOf } from '../../apply/requests.ts';
import { Waiter } from './waiters.ts';

/** The client call that made a write. A lost write is retried only while its call is active. */
export interface WriteCall {
  readonly cancelled: boolean;
  /** The time until its deadline, which can pass before `cancelled` is set. */
  readonly timeoutMs?: number | undefined;
  /** Allows the first proposal but no retry, as for the cleanup after a cancelled lock call. */
  readonly isAbandoned?: boolean;
  /** Whether a connection thread is resubmitting the write, because its proposal was lost. */
  readonly isRepeat?: boolean;
}

export function isCallOver({ cancelled, timeoutMs, isAbandoned }: WriteCall): boolean {
  return cancelled || timeoutMs === 0 || isAbandoned === true;
}

/** On whose behalf a write is proposed. The member's own writes have neither field. */
export interface Requester {
  readonly identity?: Identity | undefined;
  readonly call?: WriteCall;
}

/** A write proposed on this member. One object is both its waiter and the applier's input. */
export class LocalRequest<Kind extends RequestKind = RequestKind> extends Waiter<Outcome> {
  readonly kind: Kind;
  readonly request: RequestOf[Kind];
  readonly identity: Identity;
  /** Set by {@link LocalProposals} if this member appended the entry as leader; otherwise 0. */
  entryIndex: LogIndex = 0;
  entryTerm: Term = 0;
  call: WriteCall | undefined = undefined;
  /** The only term in which the entry can commit; 0 if unknown, or if it may have been applied. */
  boundTerm: Term = 0;

  constructor(
    { kind, request }: { readonly kind: Kind; readonly request: RequestOf[Kind] },
    { id, identity }: { readonly id: bigint; readonly identity: Identity },
    startMs: number,
    done: (outcome: Outcome<Kind>) => void,
  ) {
    // The cast is safe: the entry with this ID holds a `Kind` request, so it yields a `Kind`
    // outcome.
    super(id, startMs, done as (outcome: Outcome) => void);
    this.kind = kind;
    this.request = request;
    this.identity = identity;
  }

  /** This object as the applier's input. The compiler cannot correlate `kind` and `request`. */
  get logged(): LoggedRequest {
    return this as unknown as LoggedRequest;
  }
}

/** How many empty slots may stay at the front of the array before it is compacted. */
const APPLIED_MAX = 4096;

export class LocalProposals {
  /** Sorted by entry index. Slots before `#at` are cleared, as a request can hold a megabyte. */
  #requests: (LocalRequest | undefined)[] = [];
  #at = 0;

  /** Records that this member, as leader, appended `request` at `index` in `term`. */
  appended(request: LocalRequest, index: LogIndex, term: Term): void {
    const requests = this.#requests;
    // Requests recorded at or after `index` belong to uncommitted entries that were truncated.
    while (requests.length > this.#at && (requests.at(-1) as LocalRequest).entryIndex >= index) {
      requests.pop();
    }
    request.entryIndex = index;
    request.entryTerm = term;
    requests.push(request);
  }

  /**
   * Returns the request that the entry encodes, or undefined if the entry must be decoded. To be
   * called for each entry in log order. Discards requests whose entries another leader has
   * overwritten, so that they can be appended again.
   */
  take({ index, term }: Entry): LocalRequest | undefined {
    for (;;) {
      const next = this.#requests[this.#at];
      if (next === undefined || (next.entryIndex > index && next.entryTerm >= term))
        return undefined;
      this.#requests[this.#at++] = undefined;
      if (this.#at === this.#requests.length || this.#at > APPLIED_MAX) this.#forgetApplied();
      if (next.entryIndex === index && next.entryTerm === term) return next;
    }
  }

  checkInvariants(): void {
    let last = 0;
    for (const { entryIndex } of this.#requests.slice(this.#at) as LocalRequest[]) {
      assert(entryIndex > last, 'own entries ascend');
      last = entryIndex;
    }
  }

  #forgetApplied(): void {
    this.#requests = this.#requests.slice(this.#at);
    this.#at = 0;
  }
}
