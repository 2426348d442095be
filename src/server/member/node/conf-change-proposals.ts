/**
 * Queues membership changes and proposes them one at a time (NODE-I10), because raft accepts no
 * ConfChange while an earlier one is unapplied. The head of the queue is offered in every turn.
 */
import type { Clock } from '../../../base/ports/clock.ts';
import type { ConfChange } from '../../../pb/index.ts';
import type { Raft } from '../../../raft/index.ts';
import { ServerError, serverStopped } from '../../cluster/server-error.ts';
import type { RequestIds } from './request-ids.ts';
import { neverTaken } from './timeout-error.ts';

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
  readonly startMs: number;
  readonly done: ConfChangeDone;
  /** Whether raft has accepted it. It then blocks the queue until it is applied or times out. */
  isProposed: boolean;
}

export interface ConfChangePorts {
  readonly ids: RequestIds;
  readonly clock: Clock;
  /** Schedules a turn of the Ready loop, which calls `offerTo`. */
  readonly wake: () => void;
}

export class ConfChangeProposals {
  readonly #ports: ConfChangePorts;
  readonly #timeoutMs: number;
  readonly #queue: QueuedChange[] = [];
  #isStopped = false;

  constructor(options: { readonly requestTimeoutMs: number }, ports: ConfChangePorts) {
    this.#timeoutMs = options.requestTimeoutMs;
    this.#ports = ports;
  }

  /** Queues a change. Its request timeout starts now, and includes the time in the queue. */
  propose({ change, validate }: ProposedChange, done: ConfChangeDone): void {
    if (this.#isStopped) return done(serverStopped());
    if (this.#queue.length >= CONF_CHANGES_WAITING_MAX)
      return done(new ServerError('SERVER_TOO_MANY_REQUESTS', 'too many requests'));
    const { ids, clock, wake } = this.#ports;
    const startMs = clock.monotonicMs();
    this.#queue.push({
      change: { ...change, id: ids.next() },
      validate,
      startMs,
      done,
      isProposed: false,
    });
    wake();
  }

  /** Proposes the next valid change, unless one is in flight. */
  offerTo(raft: Pick<Raft, 'proposeConfChange'>): void {
    for (let next = this.#queue[0]; next?.isProposed === false; next = this.#queue[0]) {
      const error = next.validate();
      const outcome = error === undefined ? raft.proposeConfChange(next.change) : undefined;
      if (outcome === undefined) this.#completeFirst(error);
      else if (outcome.kind !== 'dropped') next.isProposed = true;
      else if (outcome.reason === 'last-voter') this.#completeFirst(noVoterLeft());
      else return;
    }
  }

  /** To be called when change `id` is applied; with `error` if applying rejected it. */
  settle(id: bigint, error: Error | undefined): void {
    if (this.#queue[0]?.change.id === id) this.#completeFirst(error);
    if (this.#queue.length > 0) this.#ports.wake();
  }

  /** Times out overdue changes. `error` is used for those that raft has accepted. */
  expire(error: (startMs: number) => Error): void {
    const dueMs = this.#ports.clock.monotonicMs() - this.#timeoutMs;
    for (
      let next = this.#queue[0];
      next !== undefined && next.startMs <= dueMs;
      next = this.#queue[0]
    )
      this.#completeFirst(next.isProposed ? error(next.startMs) : neverTaken());
  }

  /** Fails all changes with SERVER_STOPPED, and rejects further ones. */
  stop(): void {
    this.#isStopped = true;
    while (this.#queue.length > 0) this.#completeFirst(serverStopped());
  }

  #completeFirst(error: Error | undefined): void {
    this.#queue.shift()?.done(error);
  }
}

function noVoterLeft(): ServerError {
  return new ServerError(
    'SERVER_NOT_ENOUGH_STARTED',
    'the cluster must keep at least one voting member',
  );
}
