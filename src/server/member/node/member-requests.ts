/**
 * The entry point for requests that need raft: writes, membership changes and consistent reads.
 * Each completes exactly once: with its outcome, with a timeout, or with SERVER_STOPPED.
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
import { LocalRequest, type Requester } from './local-proposals.ts';
import type { MemberNode } from './member-node.ts';
import { type ProposalOptions, Proposals } from './proposals.ts';
import type { WaitingRead } from './reads.ts';
import type { RequestIds } from './request-ids.ts';
import { neverTaken } from './timeout-error.ts';
import type { Waiter, Waiters } from './waiters.ts';

export interface MemberRequestsPorts {
  readonly raft: MemberNode;
  readonly ids: RequestIds;
  readonly waiters: Waiters<Outcome>;
  readonly confChanges: ConfChangeProposals;
  readonly clock: Clock;
  readonly meters: Pick<MemberMeters, 'failedProposals' | 'requests' | 'applies'>;
  /**
   * Returns the error for a request that began at `startMs`, was accepted by raft and timed out.
   */
  readonly timeoutError: (startMs: number) => ServerError;
}

export class MemberRequests {
  readonly proposals: Proposals;
  /** Like `proposals` and with the same waiters, but exempt from `--max-request-bytes`. */
  readonly #internal: Proposals;
  readonly #ports: MemberRequestsPorts;
  readonly #waiters: Waiters<Outcome>;
  #isStopped = false;

  constructor(options: ProposalOptions, ports: MemberRequestsPorts) {
    this.#ports = ports;
    this.#waiters = ports.waiters;
    const proposing = { ...ports, target: ports.raft };
    this.proposals = new Proposals(options, proposing);
    this.#internal = new Proposals(
      { ...options, maxRequestBytes: Number.MAX_SAFE_INTEGER },
      proposing,
    );
  }

  /** Number of writes that wait for their outcome. */
  get pending(): number {
    return this.#waiters.size;
  }

  newLeaseId(): LeaseId {
    return this.#ports.ids.nextLease();
  }

  /** See {@link Proposals.propose}. `done` is called synchronously if the request is rejected. */
  propose<K extends RequestKind>(
    kind: K,
    request: RequestOf[K],
    done: (outcome: Outcome<K>) => void,
    requester?: Requester,
  ): void {
    if (this.#isStopped) done({ error: stopped() });
    else this.proposals.propose(kind, request, done, requester);
  }

  /** Like {@link propose}, without the size limit: for requests that the server builds itself. */
  proposeInternal<K extends RequestKind>(
    kind: K,
    request: RequestOf[K],
    done: (outcome: Outcome<K>) => void,
    identity?: Identity,
  ): void {
    if (this.#isStopped) done({ error: stopped() });
    else this.#internal.propose(kind, request, done, { identity });
  }

  /** Proposes a membership change; see {@link ConfChangeProposals}. */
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

  isAwaited(request: LoggedRequest): boolean {
    return request instanceof LocalRequest ? request.isWaiting : this.#waiters.has(request.id);
  }

  /**
   * To be called with the outcome of every applied request. Completes the request if it waits on
   * this member; the requests of other members, and those that have timed out, are ignored.
   */
  settled(request: LoggedRequest, outcome: Outcome): void {
    const waiter = this.#waiters.settleRequest(request, outcome);
    this.#measure(waiter, true, this.#ports.meters.applies.endedMs);
  }

  /** Records the request's duration. As in etcd, it counts as a success if raft accepted it. */
  #measure(waiter: Waiter<Outcome> | undefined, isAccepted: boolean, nowMs: number): void {
    if (!(waiter instanceof LocalRequest)) return;
    this.#ports.meters.requests.ended(waiter.kind, isAccepted, nowMs - waiter.startMs);
  }

  /** Times out overdue writes, reads and membership changes. To be called periodically. */
  sweep(): void {
    const { raft, confChanges, clock, meters, timeoutError } = this.#ports;
    // Both passes must use the same time. Otherwise a proposal that is still queued could expire in
    // the second pass only: it would get the error of an accepted proposal, and could still be
    // proposed.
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

  /** First step of a stop: rejects new requests. Those in flight keep waiting until {@link end}. */
  rejectNew(): void {
    this.#isStopped = true;
  }

  /** Last step of a stop: fails the writes and membership changes in flight with SERVER_STOPPED. */
  end(): void {
    this.#ports.confChanges.stop();
    this.#waiters.settleAll(() => ({ error: stopped() }));
  }
}

function stopped(): ServerError {
  return new ServerError('SERVER_STOPPED', 'server stopped');
}
