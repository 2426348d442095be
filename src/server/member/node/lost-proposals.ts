/**
 * Proposes a client's write again once its first entry can never commit (decision 0025 has the
 * proof). A write that is not provably lost waits for its timeout.
 */
import type { Term } from '../../../base/ids.ts';
import { encodeEntryData } from '../../apply/entry-data.ts';
import type { Outcome } from '../../apply/requests.ts';
import { ServerError } from '../../cluster/server-error.ts';
import { isCallOver, type LocalProposals, LocalRequest } from './local-proposals.ts';
import { type EntryTaker, PendingProposals, type WaitingRequest } from './pending-proposals.ts';
import type { Waiters } from './waiters.ts';

export class LostProposals {
  readonly #waiters: Waiters<Outcome>;
  readonly #queue = new PendingProposals();

  constructor(waiters: Waiters<Outcome>) {
    this.#waiters = waiters;
  }

  /** Queues a write to be proposed again. Its previous proposal must be unable to commit. */
  add(entry: Uint8Array, request: WaitingRequest): void {
    this.#queue.add(entry, request);
  }

  /**
   * Call when the first entry of `term` is applied. Pending writes that could commit only in an
   * earlier term (`boundTerm`) are now provably lost, and are queued to be proposed again.
   */
  termStarted(term: Term): void {
    for (const write of this.#waiters) {
      if (!(write instanceof LocalRequest) || write.call === undefined) continue;
      if (write.boundTerm === 0 || write.boundTerm >= term) continue;
      write.boundTerm = 0;
      const { id: ID, identity, kind, request } = write.logged;
      const header = { ID, username: identity.username, authRevision: identity.revision };
      this.add(new Uint8Array(encodeEntryData(header, kind, request)), write);
    }
  }

  /**
   * Keeps a write from being proposed again. Call if its entry was applied but its response is
   * delayed, as it is while the NOSPACE alarm is being raised.
   */
  applied(id: bigint): void {
    const write = this.#waiters.find(id);
    if (write instanceof LocalRequest) write.boundTerm = 0;
  }

  /**
   * Call when a snapshot has been installed. It may already include any pending write, so
   * `termStarted` must not treat those writes as lost.
   */
  entriesSkipped(): void {
    for (const { id } of this.#waiters) this.applied(id);
  }

  /**
   * Proposes the queued writes again. A write whose client call was cancelled, timed out or was
   * abandoned is dropped instead, and fails with SERVER_LEADER_CHANGED.
   */
  offerTo(raft: EntryTaker, local: Pick<LocalProposals, 'appended'>, canBind: boolean): void {
    if (this.#queue.bytes === 0) return;
    const error = new ServerError('SERVER_LEADER_CHANGED', 'leader changed');
    for (const { id } of this.#queue.dropUnless(isWanted)) this.#waiters.settle(id, { error });
    this.#queue.offerTo(raft, local, canBind);
  }
}

function isWanted({ isWaiting = true, call }: WaitingRequest): boolean {
  return isWaiting && call !== undefined && !isCallOver(call);
}
