/**
 * Queues membership changes and proposes them one at a time (NODE-I10), because raft accepts no
 * ConfChange while an earlier one is unapplied. The head of the queue is offered in every turn.
 */
import { assert } from '../../../base/assert.ts';
import type { Clock } from '../../../base/ports/clock.ts';
import type { ConfChange } from '../../../pb/index.ts';
import type { Raft } from '../../../raft/index.ts';
import { ServerError } from '../../cluster/server-error.ts';
import type { RequestIds } from './request-ids.ts';
import { neverTaken } from './timeout-error.ts';
import { Waiters } from './waiters.ts';

/** Limit for the queue; further changes fail with SERVER_TOO_MANY_REQUESTS. */
export const CONF_CHANGES_WAITING_MAX = 1000;

/** Called once: with an error, or with undefined in the turn in which the change is applied. */
export type ConfChangeDone = (error: Error | undefined) => void;

/** A membership change that was valid when it was requested. */
export interface ProposedChange {
  readonly change: Omit<ConfChange, 'id'>;
  /**
   * Validates the change again just before it is proposed, since the changes queued ahead of it may
   * have made it unsafe. Returns the error to reject it with, or undefined.
   */
  readonly validate: () => Error | undefined;
}

interface QueuedChange {
  readonly change: ConfChange;
  readonly validate: () => Error | undefined;
}

export interface ConfChangePorts {
  readonly ids: RequestIds;
  readonly clock: Clock;
  /** Schedules a turn of the Ready loop, which calls `offerTo`. */
  readonly wake: () => void;
}

export class ConfChangeProposals {
  readonly #ports: ConfChangePorts;
  readonly #waiters: Waiters<Error | undefined>;
  readonly #queue: QueuedChange[] = [];
  /** The last change that raft accepted. It blocks the queue until it is applied or times out. */
  #inFlightId = 0n;

  constructor(options: { readonly requestTimeoutMs: number }, ports: ConfChangePorts) {
    this.#waiters = new Waiters(options.requestTimeoutMs);
    this.#ports = ports;
  }

  /** Queues a change. Its request timeout starts now, and includes the time in the queue. */
  propose({ change, validate }: ProposedChange, done: ConfChangeDone): void {
    if (this.#queue.length >= CONF_CHANGES_WAITING_MAX) {
      done(new ServerError('SERVER_TOO_MANY_REQUESTS', 'too many requests'));
      return;
    }
    const { ids, clock, wake } = this.#ports;
    const id = ids.next();
    this.#waiters.add(id, clock.monotonicMs(), done);
    this.#queue.push({ change: { ...change, id }, validate });
    wake();
  }

  /** Proposes the next valid change, unless one is in flight. */
  offerTo(raft: Pick<Raft, 'proposeConfChange'>): void {
    while (!this.#waiters.has(this.#inFlightId)) {
      const next = this.#queue[0];
      if (next === undefined || !this.#tryPropose(next, raft)) return;
      this.#queue.shift();
    }
  }

  /** To be called when change `id` is applied; with `error` if applying rejected it. */
  settle(id: bigint, error: Error | undefined): void {
    this.#waiters.settle(id, error);
    if (this.#queue.length > 0) this.#ports.wake();
  }

  /** Times out overdue changes. `error` is used for those that raft has accepted. */
  expire(error: (startMs: number) => Error): void {
    this.#waiters.expire(this.#ports.clock.monotonicMs(), ({ startMs, id }) =>
      this.#queue.some(({ change }) => change.id === id) ? neverTaken() : error(startMs),
    );
  }

  /** Fails all changes with SERVER_STOPPED. */
  stop(): void {
    this.#waiters.settleAll(() => new ServerError('SERVER_STOPPED', 'server stopped'));
  }

  checkInvariants(): void {
    assert(this.#queue.length <= CONF_CHANGES_WAITING_MAX, 'the queue is bounded');
  }

  /** Proposes or rejects a change. Returns false if raft dropped it and it must stay queued. */
  #tryPropose({ change, validate }: QueuedChange, raft: Pick<Raft, 'proposeConfChange'>): boolean {
    const { id } = change;
    // It timed out in the queue. The caller has its error, so it must not be proposed.
    if (!this.#waiters.has(id)) return true;
    const error = validate();
    const outcome = error === undefined ? raft.proposeConfChange(change) : undefined;
    if (error !== undefined) this.#waiters.settle(id, error);
    else if (outcome?.kind !== 'dropped') this.#inFlightId = id;
    else if (outcome.reason === 'last-voter') this.#waiters.settle(id, noVoterLeft());
    else return false;
    return true;
  }
}

function noVoterLeft(): ServerError {
  return new ServerError(
    'SERVER_NOT_ENOUGH_STARTED',
    'the cluster must keep at least one voting member',
  );
}
