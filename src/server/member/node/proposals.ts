/**
 * Turns a request into a raft proposal, like etcd's `processInternalRaftRequestOnce`: rejects it if
 * the member is overloaded or the request too large, assigns an ID, encodes an InternalRaftRequest,
 * and registers a waiter for the outcome.
 */
import { type Identity, NOBODY } from '../../../auth/index.ts';
import { ByteArena } from '../../../base/byte-arena.ts';
import type { Clock } from '../../../base/ports/clock.ts';
import { encodeEntryData } from '../../apply/entry-data.ts';
import type { Outcome, RequestKind, RequestOf } from '../../apply/requests.ts';
import { ServerError } from '../../cluster/server-error.ts';
import { LocalRequest, type Requester } from './local-proposals.ts';
import type { WaitingRequest } from './pending-proposals.ts';
import type { RequestIds } from './request-ids.ts';
import type { Waiters } from './waiters.ts';

/**
 * The gap between commit index and applied index above which requests are rejected with
 * SERVER_TOO_MANY_REQUESTS; etcd's `maxGapBetweenApplyAndCommitIndex`.
 */
export const UNAPPLIED_ENTRIES_MAX = 5000;

/**
 * The same gap for LeaseRevoke under the feature gate `PriorityRequest`. It is larger so that
 * leases still expire, and their keys are deleted, on an overloaded member.
 */
export const UNAPPLIED_REVOCATIONS_MAX: number = 2 * UNAPPLIED_ENTRIES_MAX;

/** Limit for this member's proposals in flight; more fail with SERVER_TOO_MANY_REQUESTS. */
export const REQUESTS_IN_FLIGHT_MAX = 200_000;

/**
 * Limit for the bytes in `PendingProposals`, which grow while raft drops proposals; further
 * requests fail with SERVER_TOO_MANY_REQUESTS.
 */
export const QUEUED_BYTES_MAX: number = 64 * 1024 * 1024;

/** The part of `MemberNode` that {@link Proposals} needs. */
export interface ProposalTarget {
  /** Queues an entry for the next turn's batch. */
  propose(data: Uint8Array, request: WaitingRequest): void;
  /** Appends an entry at once; false if this member is not leader, or raft drops the proposal. */
  proposeAsLeader(data: Uint8Array): boolean;
  /** Size of the proposals that raft has not accepted yet. */
  readonly queuedBytes: number;
  readonly committedIndex: number;
  readonly appliedIndex: number;
}

export interface ProposalOptions {
  /** `--max-request-bytes`, compared with the size of the encoded InternalRaftRequest. */
  readonly maxRequestBytes: number;
  /** The feature gate `PriorityRequest`; see {@link UNAPPLIED_REVOCATIONS_MAX}. */
  readonly priorityRequest: boolean;
  /** Lowers {@link QUEUED_BYTES_MAX}. */
  readonly queuedBytesMax?: number;
}

export interface ProposalPorts {
  readonly target: ProposalTarget;
  readonly waiters: Waiters<Outcome>;
  readonly ids: RequestIds;
  readonly clock: Clock;
}

export class Proposals {
  readonly #ports: ProposalPorts;
  readonly #options: ProposalOptions;
  /** Entries share large buffers: one ArrayBuffer per entry would slow every garbage collection. */
  readonly #entries = new ByteArena();

  constructor(options: ProposalOptions, ports: ProposalPorts) {
    this.#options = options;
    this.#ports = ports;
  }

  /**
   * Proposes `request` on behalf of `identity`. `done` is called once: synchronously if the request
   * is rejected, otherwise with the outcome of applying it, a timeout or SERVER_STOPPED. `request`
   * must not be modified afterwards, because a leader applies this object instead of decoding the
   * entry.
   */
  propose<K extends RequestKind>(
    kind: K,
    request: RequestOf[K],
    done: (outcome: Outcome<K>) => void,
    { identity = NOBODY, call }: Requester = {},
  ): void {
    const { target, waiters, clock } = this.#ports;
    const admitted = this.#admit(kind, request, identity);
    if (admitted instanceof ServerError) return done({ error: admitted });
    const { id, data } = admitted;
    const local = new LocalRequest({ kind, request }, { id, identity }, clock.monotonicMs(), done);
    local.call = call;
    waiters.join(local);
    target.propose(data, local);
  }

  /**
   * Proposes a decision that only the leader may make, such as a lease expiry. Fails with
   * SERVER_NOT_LEADER unless raft appends it at once. It is never queued or forwarded: the next
   * leader may have renewed the lease.
   */
  proposeAsLeader<K extends RequestKind>(
    kind: K,
    request: RequestOf[K],
    done: (outcome: Outcome<K>) => void,
    identity: Identity = NOBODY,
  ): void {
    const admitted = this.#admit(kind, request, identity);
    if (admitted instanceof ServerError) return done({ error: admitted });
    const { target, waiters, clock } = this.#ports;
    const { id, data } = admitted;
    if (!target.proposeAsLeader(data)) {
      return done({ error: new ServerError('SERVER_NOT_LEADER', 'not leader') });
    }
    waiters.join(new LocalRequest({ kind, request }, { id, identity }, clock.monotonicMs(), done));
  }

  /** Returns a new request ID and the encoded entry, or the error that rejects the request. */
  #admit<K extends RequestKind>(
    kind: K,
    request: RequestOf[K],
    { username, revision: authRevision }: Identity,
  ): { readonly id: bigint; readonly data: Uint8Array } | ServerError {
    const { target, waiters, ids } = this.#ports;
    const isBusy =
      target.committedIndex > target.appliedIndex + this.#unappliedMax(kind) ||
      waiters.size >= REQUESTS_IN_FLIGHT_MAX ||
      target.queuedBytes >= Math.min(QUEUED_BYTES_MAX, this.#options.queuedBytesMax ?? Infinity);
    if (isBusy) return new ServerError('SERVER_TOO_MANY_REQUESTS', 'too many requests');
    const id = ids.next();
    const data = encodeEntryData({ ID: id, username, authRevision }, kind, request);
    if (data.length <= this.#options.maxRequestBytes) return { id, data: this.#entries.copy(data) };
    return new ServerError('SERVER_REQUEST_TOO_LARGE', 'request is too large');
  }

  #unappliedMax(kind: RequestKind): number {
    return this.#options.priorityRequest && kind === 'leaseRevoke'
      ? UNAPPLIED_REVOCATIONS_MAX
      : UNAPPLIED_ENTRIES_MAX;
  }
}
