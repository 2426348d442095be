/**
 * Proposals that raft has not accepted yet. They are collected here to be proposed as one batch per
 * turn, and stay while raft drops proposals: without a leader, during a leadership transfer, or
 * while the leader has too many unapplied bytes (`log-full`).
 *
 * A proposal that raft has accepted returns here only once it is proven lost (decision 0025).
 */
import type { Term } from '../../../base/ids.ts';
import type { ProposeOutcome } from '../../../raft/index.ts';
import { type LocalProposals, LocalRequest, type WriteCall } from './local-proposals.ts';

/** Limit for the entries in one MsgProp to the leader. A larger entry is sent alone. */
export const FORWARD_BYTES_MAX: number = 1024 * 1024;

/** The part of raft that {@link PendingProposals} needs. */
export interface EntryTaker {
  readonly role: string;
  propose(payloads: readonly Uint8Array[], isBound: boolean): ProposeOutcome;
}

/** The request that a queued entry encodes. */
export interface WaitingRequest {
  readonly id: bigint;
  /** Monotonic time of its arrival. */
  readonly startMs: number;
  readonly call?: WriteCall | undefined;
  readonly isWaiting?: boolean;
  boundTerm?: Term;
}

/** A FIFO queue without a bound of its own: `Proposals` enforces `QUEUED_BYTES_MAX`. */
export class PendingProposals {
  #entries: Uint8Array[] = [];
  /** Parallel to `#entries`. */
  #requests: WaitingRequest[] = [];
  #bytes = 0;

  /** Total size of the queued entries. */
  get bytes(): number {
    return this.#bytes;
  }

  add(entry: Uint8Array, request: WaitingRequest): void {
    this.#entries.push(entry);
    this.#requests.push(request);
    this.#bytes += entry.length;
  }

  /**
   * Proposes the queued entries in order, until raft drops a batch. A leader appends all as one
   * batch and reports the index and term of each to `local`; a follower forwards them in MsgProps
   * of at most {@link FORWARD_BYTES_MAX}. With `canBind`, clients' proposals are valid only in the
   * current term, which makes their loss detectable.
   */
  offerTo(raft: EntryTaker, local: Pick<LocalProposals, 'appended'>, canBind: boolean): void {
    while (this.#entries.length > 0) {
      const batch = raft.role === 'leader' ? this.#entries : this.#nextMessage();
      const outcome = raft.propose(batch, canBind && this.#hasCall(0));
      if (outcome.kind === 'dropped') return;
      for (let at = 0; at < batch.length; at++)
        (this.#requests[at] as WaitingRequest).boundTerm = outcome.term;
      if (outcome.kind === 'appended') {
        for (const [at, request] of this.#requests.entries()) {
          if (request instanceof LocalRequest)
            local.appended(request, outcome.index + at, outcome.term);
        }
      }
      this.#dropFirst(batch.length);
    }
  }

  /**
   * Removes the entries whose requests arrived at or before `ms`, or whose calls are cancelled, and
   * returns their request IDs.
   */
  dropOverdue(ms: number): readonly bigint[] {
    const dropped = this.dropUnless(
      ({ startMs, call }) => startMs > ms && call?.cancelled !== true,
    );
    return dropped.map(({ id }) => id);
  }

  /** Removes the entries whose requests are no longer wanted, and returns those requests. */
  dropUnless(isWanted: (request: WaitingRequest) => boolean): WaitingRequest[] {
    const entries = this.#entries.splice(0);
    const dropped: WaitingRequest[] = [];
    this.#bytes = 0;
    for (const [at, request] of this.#requests.splice(0).entries()) {
      if (isWanted(request)) this.add(entries[at] as Uint8Array, request);
      else dropped.push(request);
    }
    return dropped;
  }

  #hasCall(at: number): boolean {
    return this.#requests[at]?.call !== undefined;
  }

  #nextMessage(): Uint8Array[] {
    let bytes = 0;
    const end = this.#entries.findIndex((entry, at) => {
      bytes += entry.length;
      return at > 0 && (bytes > FORWARD_BYTES_MAX || this.#hasCall(at) !== this.#hasCall(0));
    });
    return end === -1 ? this.#entries : this.#entries.slice(0, end);
  }

  #dropFirst(count: number): void {
    for (let at = 0; at < count; at++) this.#bytes -= this.#entries[at]?.length ?? 0;
    this.#entries = this.#entries.slice(count);
    this.#requests = this.#requests.slice(count);
  }
}
