/**
 * Turns a request into a raft entry: refuses it when the member is too busy, gives it an id,
 * encodes it, and hands the bytes to the node. The outcome comes back through {@link Waiters}.
 */
import { type Identity, NOBODY } from '../../../auth/index.ts';
import { ByteArena } from '../../../base/byte-arena.ts';
import type { Clock } from '../../../base/ports/clock.ts';
import { encodedEntry } from '../../apply/entry-data.ts';
import type { Outcome, RequestKind, RequestOf } from '../../apply/requests.ts';
import { ServerError } from '../../cluster/server-error.ts';
import { OwnRequest } from './local-proposals.ts';
import type { WaitingRequest } from './pending-proposals.ts';
import type { RequestIds } from './request-ids.ts';
import type { Waiters } from './waiters.ts';

/**
 * Committed entries that may wait to be applied; beyond, new requests are turned away, as in etcd.
 */
export const UNAPPLIED_ENTRIES_MAX = 5000;

/**
 * The same for revoked leases with the feature gate `PriorityRequest`: their end makes work for the
 * cluster less.
 */
export const UNAPPLIED_REVOCATIONS_MAX: number = 2 * UNAPPLIED_ENTRIES_MAX;

/**
 * Requests of this member that may be under way at once; more are turned away with
 * SERVER_TOO_MANY_REQUESTS.
 */
export const REQUESTS_UNDER_WAY_MAX = 200_000;

/**
 * Bytes of requests that may wait for raft to take them, because there is no leader or its log is
 * full; more requests are turned away with SERVER_TOO_MANY_REQUESTS.
 */
export const QUEUED_BYTES_MAX: number = 64 * 1024 * 1024;

/** The node, as {@link Proposals} hands entries to it. */
export interface ProposalTarget {
  /** Queues one entry; it joins the batch of this turn. */
  propose(data: Uint8Array, request: WaitingRequest): void;
  /** Appends one entry at once; false when this member does not lead, or its log is full. */
  proposeAsLeader(data: Uint8Array): boolean;
  /** Size of the entries that wait for raft to take them. */
  readonly queuedBytes: number;
  readonly committedIndex: number;
  readonly appliedIndex: number;
}

export interface ProposalOptions {
  /** Size of the largest entry that a request may make. */
  readonly maxRequestBytes: number;
  /** Whether UNAPPLIED_REVOCATIONS_MAX counts. */
  readonly priorityRequest: boolean;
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
  /**
   * Encoded entries share large buffers: with one each, every garbage collection has more to do.
   */
  readonly #entries = new ByteArena();

  constructor(options: ProposalOptions, ports: ProposalPorts) {
    this.#options = options;
    this.#ports = ports;
  }

  /**
   * Proposes `request` in the name of `identity`. `done` is called once, with the outcome of
   * applying it or with why it was not applied.
   */
  propose<K extends RequestKind>(
    kind: K,
    request: RequestOf[K],
    done: (outcome: Outcome<K>) => void,
    identity: Identity = NOBODY,
  ): void {
    const { target, waiters, clock } = this.#ports;
    const admitted = this.#admitted(kind, request, identity);
    if (admitted instanceof ServerError) return done({ error: admitted });
    const { id, data } = admitted;
    const own = new OwnRequest({ kind, request }, { id, identity }, clock.monotonicMs(), done);
    waiters.join(own);
    target.propose(data, own);
  }

  /**
   * Proposes what only a leader may decide, such as that a lease is over. Fails unless this member
   * leads. The request is never handed on to the next leader, who may know better: the lease may
   * have been renewed there.
   */
  proposeAsLeader<K extends RequestKind>(
    kind: K,
    request: RequestOf[K],
    done: (outcome: Outcome<K>) => void,
    identity: Identity = NOBODY,
  ): void {
    const admitted = this.#admitted(kind, request, identity);
    if (admitted instanceof ServerError) return done({ error: admitted });
    const { target, waiters, clock } = this.#ports;
    const { id, data } = admitted;
    if (!target.proposeAsLeader(data)) {
      return done({ error: new ServerError('SERVER_NOT_LEADER', 'not leader') });
    }
    waiters.join(new OwnRequest({ kind, request }, { id, identity }, clock.monotonicMs(), done));
  }

  /** The entry of a request with its id, or the error with which the request is turned away. */
  #admitted<K extends RequestKind>(
    kind: K,
    request: RequestOf[K],
    { username, revision: authRevision }: Identity,
  ): { readonly id: bigint; readonly data: Uint8Array } | ServerError {
    const { target, waiters, ids } = this.#ports;
    const isBusy =
      target.committedIndex > target.appliedIndex + this.#unappliedMax(kind) ||
      waiters.size >= REQUESTS_UNDER_WAY_MAX ||
      target.queuedBytes >= QUEUED_BYTES_MAX;
    if (isBusy) return new ServerError('SERVER_TOO_MANY_REQUESTS', 'too many requests');
    const id = ids.next();
    const data = encodedEntry({ ID: id, username, authRevision }, kind, request);
    if (data.length <= this.#options.maxRequestBytes) return { id, data: this.#entries.copy(data) };
    return new ServerError('SERVER_REQUEST_TOO_LARGE', 'request is too large');
  }

  #unappliedMax(kind: RequestKind): number {
    return this.#options.priorityRequest && kind === 'leaseRevoke'
      ? UNAPPLIED_REVOCATIONS_MAX
      : UNAPPLIED_ENTRIES_MAX;
  }
}
