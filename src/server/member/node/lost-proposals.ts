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

  /** Queues a write that is known to be lost. */
  add(entry: Uint8Array, request: WaitingRequest): void {
    this.#queue.add(entry, request);
  }

  /** To be called when the first entry of `term` is applied. Queues the writes of earlier terms. */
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

  /** To be called for a write that is applied, but keeps waiting for its outcome. */
  applied(id: bigint): void {
    const write = this.#waiters.find(id);
    if (write instanceof LocalRequest) write.boundTerm = 0;
  }

  /** To be called when a snapshot has replaced the state: it may include any waiting write. */
  entriesSkipped(): void {
    for (const { id } of this.#waiters) this.applied(id);
  }

  /** Proposes the queued writes. Those whose calls are over fail with SERVER_LEADER_CHANGED. */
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
