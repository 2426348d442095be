/** Entries that raft has not taken yet. They wait while there is no leader, or the log is full. */
import type { ProposeOutcome } from '../../../raft/index.ts';
import { type LocalProposals, OwnRequest } from './local-proposals.ts';

/**
 * Size of the entries that a follower sends to the leader in one message; a larger one goes alone.
 */
export const FORWARD_BYTES_MAX: number = 1024 * 1024;

/** Raft, as {@link PendingProposals} hands entries to it. */
export interface EntryTaker {
  readonly role: string;
  propose(payloads: readonly Uint8Array[]): ProposeOutcome;
}

/** The request that an entry was made from. */
export interface WaitingRequest {
  readonly id: bigint;
  /** Monotonic time of its arrival. */
  readonly startMs: number;
}

/** The queue has no bound of its own: {@link Proposals} adds nothing beyond `QUEUED_BYTES_MAX`. */
export class PendingProposals {
  #entries: Uint8Array[] = [];
  /** The request of each entry, at the same place. */
  #requests: WaitingRequest[] = [];
  #bytes = 0;

  /** Size of all entries that wait. */
  get bytes(): number {
    return this.#bytes;
  }

  add(entry: Uint8Array, request: WaitingRequest): void {
    this.#entries.push(entry);
    this.#requests.push(request);
    this.#bytes += entry.length;
  }

  /**
   * Gives raft all entries that it takes: a leader appends them in one batch, a follower sends them
   * on in messages of bounded size. `own` hears where a leader has appended the requests of this
   * member.
   */
  offerTo(raft: EntryTaker, own: Pick<LocalProposals, 'appended'>): void {
    while (this.#entries.length > 0) {
      const batch = raft.role === 'leader' ? this.#entries : this.#nextMessage();
      const outcome = raft.propose(batch);
      if (outcome.kind === 'dropped') return;
      if (outcome.kind === 'appended') {
        for (const [at, request] of this.#requests.entries()) {
          if (request instanceof OwnRequest)
            own.appended(request, outcome.index + at, outcome.term);
        }
      }
      this.#dropFirst(batch.length);
    }
  }

  /** Drops the entries whose requests came at `ms` or before, and returns the ids of those. */
  dropOverdue(ms: number): readonly bigint[] {
    const inTime = this.#requests.findIndex(({ startMs }) => startMs > ms);
    const count = inTime === -1 ? this.#entries.length : inTime;
    const ids = this.#requests.slice(0, count).map(({ id }) => id);
    this.#dropFirst(count);
    return ids;
  }

  #nextMessage(): Uint8Array[] {
    let bytes = 0;
    const end = this.#entries.findIndex((entry, at) => {
      bytes += entry.length;
      return at > 0 && bytes > FORWARD_BYTES_MAX;
    });
    return end === -1 ? this.#entries : this.#entries.slice(0, end);
  }

  #dropFirst(count: number): void {
    for (let at = 0; at < count; at++) this.#bytes -= this.#entries[at]?.length ?? 0;
    this.#entries = this.#entries.slice(count);
    this.#requests = this.#requests.slice(count);
  }
}
