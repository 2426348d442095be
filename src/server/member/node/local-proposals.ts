/**
 * Finds the request that an entry was made from, if this member made the entry and, as leader,
 * appended it itself. The request is then applied as it came in: decoding the entry would cost 8 %
 * of a put. Index and term name one entry for ever (Raft §5.3), so the entry that is applied there
 * is the one that was appended.
 */
import type { Identity } from '../../../auth/index.ts';
import { assert } from '../../../base/assert.ts';
import type { LogIndex, Term } from '../../../base/ids.ts';
import type { Entry } from '../../../pb/index.ts';
import type { LoggedRequest, Outcome, RequestKind, RequestOf } from '../../apply/requests.ts';
import { Waiter } from './waiters.ts';

/** A write that was asked of this member: it waits for its outcome, and can be applied as it is. */
export class OwnRequest<Kind extends RequestKind = RequestKind> extends Waiter<Outcome> {
  readonly kind: Kind;
  readonly request: RequestOf[Kind];
  readonly identity: Identity;
  /** Place of its entry in the log, if this member appended that; {@link LocalProposals} writes it. */
  entryIndex: LogIndex = 0;
  entryTerm: Term = 0;

  constructor(
    { kind, request }: { readonly kind: Kind; readonly request: RequestOf[Kind] },
    { id, identity }: { readonly id: bigint; readonly identity: Identity },
    startMs: number,
    done: (outcome: Outcome<Kind>) => void,
  ) {
    // The entry under this id holds a request of this kind, so its outcome is of this kind, too.
    super(id, startMs, done as (outcome: Outcome) => void);
    this.kind = kind;
    this.request = request;
    this.identity = identity;
  }

  /** This request for the applier. The compiler cannot see that kind and request fit each other. */
  get logged(): LoggedRequest {
    return this as unknown as LoggedRequest;
  }
}

/** Applied requests that the array may hold before it is cut. */
const APPLIED_MAX = 4096;

export class LocalProposals {
  /** Ascending by index of their entries. Requests before `#at` are applied. */
  #requests: OwnRequest[] = [];
  #at = 0;

  /** The entry at (index, term) holds `request`. */
  appended(request: OwnRequest, index: LogIndex, term: Term): void {
    const requests = this.#requests;
    // An entry that stood at this index before, and all behind it, were never committed.
    while (requests.length > this.#at && (requests.at(-1) as OwnRequest).entryIndex >= index) {
      requests.pop();
    }
    request.entryIndex = index;
    request.entryTerm = term;
    requests.push(request);
  }

  /**
   * The request that `entry` was made from, undefined for entries of others. To be called with each
   * entry in turn, as it is applied.
   */
  take({ index, term }: Entry): OwnRequest | undefined {
    for (;;) {
      const next = this.#requests[this.#at];
      if (next === undefined || next.entryIndex > index) return undefined;
      this.#at++;
      if (this.#at === this.#requests.length || this.#at > APPLIED_MAX) this.#forgetApplied();
      if (next.entryIndex === index && next.entryTerm === term) return next;
    }
  }

  checkInvariants(): void {
    let last = 0;
    for (const { entryIndex } of this.#requests) {
      assert(entryIndex > last, 'own entries ascend');
      last = entryIndex;
    }
  }

  #forgetApplied(): void {
    this.#requests = this.#requests.slice(this.#at);
    this.#at = 0;
  }
}
