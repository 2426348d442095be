/**
 * All requests that go through the log: writes, changes of membership, and reads that must not be
 * older than the cluster's state. Each ends once: with its outcome, when its time is over, or when
 * the member stops.
 */
import type { Identity } from '../../../auth/index.ts';
import type { LeaseId } from '../../../base/ids.ts';
import type { Clock } from '../../../base/ports/clock.ts';
import type { LoggedRequest, Outcome, RequestKind, RequestOf } from '../../apply/requests.ts';
import { ServerError } from '../../cluster/server-error.ts';
import type { MemberMeters } from '../../meters/member-meters.ts';
import type {
  ConfChangeDone,
  ConfChangeProposals,
  ProposedChange,
} from './conf-change-proposals.ts';
import { OwnRequest } from './local-proposals.ts';
import type { MemberNode } from './member-node.ts';
import { type ProposalOptions, Proposals } from './proposals.ts';
import type { WaitingRead } from './reads.ts';
import type { RequestIds } from './request-ids.ts';
import { neverTaken } from './timeout-error.ts';
import { type Waiter, Waiters } from './waiters.ts';

export interface MemberRequestsOptions extends ProposalOptions {
  readonly requestTimeoutMs: number;
}

export interface MemberRequestsPorts {
  readonly raft: MemberNode;
  readonly ids: RequestIds;
  readonly confChanges: ConfChangeProposals;
  readonly clock: Clock;
  readonly meters: Pick<MemberMeters, 'failedProposals' | 'requests' | 'applies'>;
  /** The error for a request that raft took, that began at `startMs` and did not end in time. */
  readonly timeoutError: (startMs: number) => ServerError;
}

export class MemberRequests {
  readonly proposals: Proposals;
  /** For what the member writes itself, however large it is. */
  readonly #own: Proposals;
  readonly #ports: MemberRequestsPorts;
  readonly #waiters: Waiters<Outcome>;
  #isStopped = false;

  constructor(options: MemberRequestsOptions, ports: MemberRequestsPorts) {
    this.#ports = ports;
    this.#waiters = new Waiters(options.requestTimeoutMs);
    const proposing = { ...ports, target: ports.raft, waiters: this.#waiters };
    this.proposals = new Proposals(options, proposing);
    this.#own = new Proposals({ ...options, maxRequestBytes: Number.MAX_SAFE_INTEGER }, proposing);
  }

  /** Number of writes that wait for their outcome. */
  get pending(): number {
    return this.#waiters.size;
  }

  newLeaseId(): LeaseId {
    return this.#ports.ids.nextLease();
  }

  propose<K extends RequestKind>(
    kind: K,
    request: RequestOf[K],
    done: (outcome: Outcome<K>) => void,
    identity?: Identity,
  ): void {
    if (this.#isStopped) done({ error: stopped() });
    else this.proposals.propose(kind, request, done, identity);
  }

  /** Proposes what the member writes itself: it may be larger than a client's request. */
  proposeOwn<K extends RequestKind>(
    kind: K,
    request: RequestOf[K],
    done: (outcome: Outcome<K>) => void,
    identity?: Identity,
  ): void {
    if (this.#isStopped) done({ error: stopped() });
    else this.#own.propose(kind, request, done, identity);
  }

  /** Proposes a change of membership. */
  configure(change: ProposedChange, done: ConfChangeDone): void {
    if (this.#isStopped) done(stopped());
    else this.#ports.confChanges.propose(change, done);
  }

  linearizable(read: WaitingRead): void {
    if (this.#isStopped) read.fail(stopped());
    else this.#ports.raft.linearizable(read);
  }

  whenApplied(read: WaitingRead): void {
    if (this.#isStopped) read.fail(stopped());
    else this.#ports.raft.whenApplied(read);
  }

  /** To be called when a write is applied; its client gets the outcome, if it asked this member. */
  settled(request: LoggedRequest, outcome: Outcome): void {
    const waiter = this.#waiters.answer(request, outcome);
    this.#measure(waiter, true, this.#ports.meters.applies.endedMs);
  }

  #measure(waiter: Waiter<Outcome> | undefined, isTaken: boolean, nowMs: number): void {
    if (!(waiter instanceof OwnRequest)) return;
    this.#ports.meters.requests.ended(waiter.kind, isTaken, nowMs - waiter.startMs);
  }

  /** Ends the requests whose time is over. */
  sweep(): void {
    const { raft, confChanges, clock, meters, timeoutError } = this.#ports;
    // The same time for both searches: else a request that raft never took could end in the second
    // one, whose error says that it was under way.
    const nowMs = clock.monotonicMs();
    for (const id of raft.sweep(nowMs)) {
      meters.failedProposals++;
      this.#measure(this.#waiters.settle(id, { error: neverTaken() }), false, nowMs);
    }
    this.#waiters.expire(nowMs, (waiter) => {
      meters.failedProposals++;
      this.#measure(waiter, true, nowMs);
      return { error: timeoutError(waiter.startMs) };
    });
    confChanges.expire(timeoutError);
  }

  /** Refuses all requests from now on. Those that are under way go on until {@link end}. */
  refuse(): void {
    this.#isStopped = true;
  }

  /** Ends all requests that still wait, with SERVER_STOPPED. */
  end(): void {
    this.#ports.confChanges.stop();
    this.#waiters.settleAll(() => ({ error: stopped() }));
  }
}

function stopped(): ServerError {
  return new ServerError('SERVER_STOPPED', 'server stopped');
}
