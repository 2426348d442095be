/**
 * Reads that wait until a quorum confirms that their leader still leads (ReadIndex, Raft thesis
 * §6.4).
 *
 * The leader numbers the reads of its term, and sends the newest number as the context of its
 * heartbeats. A member that echoes number n was still in this term after read n arrived, so its
 * response counts for the reads up to n and for no later one (RAFT-I13).
 *
 * A request's own context cannot serve this purpose: some followers repeat it in a retry, and a
 * delayed response to the first attempt's heartbeat would confirm the retry and all reads before it.
 */
import { assert } from '../base/assert.ts';
import { readU64Be, writeU64Be } from '../base/bytes.ts';
import type { LogIndex, MemberId } from '../base/ids.ts';
import { isQuorum, quorumIndex, type Voters } from './quorum.ts';

const HEARTBEAT_CONTEXT_BYTES = 8;

export interface ReadRequest {
  /** Opaque bytes that are returned to the requester with the read index. */
  readonly context: Uint8Array;
  /** The requester: the leader itself or a follower. */
  readonly from: MemberId;
  /** The follower that has confirmed the leader by sending this request, or NO_MEMBER. */
  readonly confirmedBy: MemberId;
}

export interface PendingRead extends ReadRequest {
  /** The commit index when the read was queued. */
  readonly index: LogIndex;
  readonly number: number;
}

/** A read that may be served once `index` is applied. */
export interface ReadState {
  readonly index: LogIndex;
  /** The bytes that `readIndex` was given. */
  readonly context: Uint8Array;
}

/** Belongs to one term of one leader. Only responses of that term may be passed to it. */
export class ReadOnlyQueue {
  readonly #leader: MemberId;
  #pending: PendingRead[] = [];
  /** The newest number, counted from 1. */
  #newest = 0;
  /** Set by {@link nextNumber}: from then on, every heartbeat has a context. */
  #numbersAll = false;
  /** `match` is the highest read number that the member has acknowledged. */
  readonly #acknowledged = new Map<MemberId, { readonly match: number }>();

  constructor(leader: MemberId) {
    this.#leader = leader;
  }

  get size(): number {
    return this.#pending.length;
  }

  /** Whether a read from `number` on is still unconfirmed. */
  hasPendingFrom(number: number): boolean {
    return (this.#pending.at(-1)?.number ?? 0) >= number;
  }

  /** The context for a heartbeat that is sent now; undefined if nothing needs confirming. */
  get heartbeatContext(): Uint8Array | undefined {
    if (this.#pending.length === 0 && !this.#numbersAll) return undefined;
    const context = new Uint8Array(HEARTBEAT_CONTEXT_BYTES);
    writeU64Be(context, 0, this.#newest);
    return context;
  }

  /** Appends a read at the commit index `index`, and returns its number. The leader acknowledges it at once. */
  add({ from, context, confirmedBy }: ReadRequest, index: LogIndex): number {
    assert(index >= (this.#pending.at(-1)?.index ?? 0), 'read indexes must not decrease');
    const number = this.#advance();
    this.#pending.push({ from, context, confirmedBy, index, number });
    return number;
  }

  /** Takes a number without a read, for a caller that polls {@link confirmedNumber}. */
  nextNumber(): number {
    this.#numbersAll = true;
    return this.#advance();
  }

  #advance(): number {
    this.#acknowledged.set(this.#leader, { match: ++this.#newest });
    return this.#newest;
  }

  /** The highest number that a quorum of `voters` has acknowledged. */
  confirmedNumber(voters: Voters): number {
    return quorumIndex(voters, this.#acknowledged);
  }

  /** Whether the leader, `follower` and the members that have acknowledged `number` are a quorum. */
  isConfirmed(voters: Voters, number: number, follower: MemberId): boolean {
    const members = new Set([this.#leader, follower]);
    for (const [id, { match }] of this.#acknowledged) if (match >= number) members.add(id);
    return isQuorum(voters, members);
  }

  /** Records a heartbeat response. Ignores a context that this queue cannot have generated. */
  acknowledge(from: MemberId, context: Uint8Array): void {
    if (context.length !== HEARTBEAT_CONTEXT_BYTES) return;
    const match = readU64Be(context, 0);
    if (match > this.#newest || match <= (this.#acknowledged.get(from)?.match ?? 0)) return;
    this.#acknowledged.set(from, { match });
  }

  /** Removes and returns, oldest first, the reads that a quorum of `voters` has confirmed. */
  takeConfirmed(voters: Voters): readonly PendingRead[] {
    const confirmed: PendingRead[] = [];
    // Reads with the same `confirmedBy` are confirmed in order.
    const waiting: MemberId[] = [];
    this.#pending = this.#pending.filter((read) => {
      if (waiting.includes(read.confirmedBy)) return true;
      const isConfirmed = this.isConfirmed(voters, read.number, read.confirmedBy);
      if (isConfirmed) confirmed.push(read);
      else waiting.push(read.confirmedBy);
      return !isConfirmed;
    });
    return confirmed;
  }

  checkInvariants(): void {
    for (const { match } of this.#acknowledged.values()) {
      assert(match <= this.#newest, 'an acknowledgement must not be ahead of the newest read');
    }
    let index = 0;
    for (const read of this.#pending) {
      assert(read.index >= index, 'read indexes must not decrease');
      index = read.index;
    }
  }
}
