/**
 * Requests that only the leader can serve, such as a lease's remaining TTL. A leader serves them
 * locally. A follower forwards them over the peer port, and retries until the request timeout.
 */

import { CodedError } from '../../../base/coded-error.ts';
import type { LeaseId, MemberId, Term } from '../../../base/ids.ts';
import type { Clock } from '../../../base/ports/clock.ts';
import type { Scheduler } from '../../../base/ports/scheduler.ts';
import { runningMsSince } from '../../../base/running-time.ts';
import type { LeaseInfo } from '../../../lease/index.ts';
import type { Caller } from '../../../mvcc/index.ts';
import { NO_MEMBER, type TermProof } from '../../../raft/index.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import type { ClusterMember } from '../../cluster/member.ts';
import { callCancelled, ServerError, serverStopped } from '../../cluster/server-error.ts';

/** Delay before a retry, for example after a leader change or a connection failure. */
const RETRY_MS = 50;

/**
 * Sends requests to the member at `peerURLs`. A rejection with one of {@link FINAL_ERROR_CODES} is
 * the leader's response; any other rejection is retried.
 */
export interface LeaderRequests {
  /** Renews a lease, and resolves with its new TTL in seconds. */
  renew(peerURLs: readonly string[], id: LeaseId, proof?: TermProof): Promise<number>;
  /** Resolves to undefined if the lease does not exist. */
  timeToLive(
    peerURLs: readonly string[],
    id: LeaseId,
    withKeys: boolean,
    proof?: TermProof,
  ): Promise<LeaseInfo | undefined>;
  /** Promotes a learner to a voter, and resolves to the new member list. */
  promote(
    peerURLs: readonly string[],
    id: MemberId,
    token?: string,
  ): Promise<readonly ClusterMember[]>;
  /** Makes all pending lease requests reject. Promotions continue: they are not idempotent. */
  abortLeaseRequests(): void;
}

/** Errors that the leader itself returned, which are not retried. */
const FINAL_ERROR_CODES: ReadonlySet<string> = new Set([
  'LEASE_NOT_FOUND',
  'MEMBERSHIP_ID_NOT_FOUND',
  'MEMBERSHIP_NOT_LEARNER',
  'SERVER_LEARNER_NOT_READY',
]);

export type LeaderResult<T> =
  | { readonly value: T; readonly error?: undefined }
  | { readonly value?: undefined; readonly error: Error };

export type LeaderDone<T> = (result: LeaderResult<T>) => void;

export interface LeaderRequest<T> {
  /** The request is not retried after the caller has cancelled. */
  readonly caller?: Caller;
  /** Serves the request on the leader. After LEASE_NOT_PRIMARY, the request is retried. */
  readonly here?: (done: LeaderDone<T>) => void;
  /** Forwards the request to the leader. */
  readonly there: (leader: LeaderRequests, peerURLs: readonly string[]) => Promise<T>;
}

export interface LeaderRequestHandlerPorts {
  readonly node: { readonly isLeader: boolean; readonly leader: MemberId; readonly term: Term };
  readonly state: { readonly cluster: Cluster };
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  /** Forwards requests to the leader. Undefined only in unit tests. */
  readonly requests: LeaderRequests | undefined;
}

/** Routes requests to the current leader, which may be this member. */
export class LeaderRequestHandler {
  readonly #ports: LeaderRequestHandlerPorts;
  readonly #timeoutMs: number;
  #lastTerm: Term = 0;
  #isStopped = false;

  constructor(options: { readonly requestTimeoutMs: number }, ports: LeaderRequestHandlerPorts) {
    this.#timeoutMs = options.requestTimeoutMs;
    this.#ports = ports;
  }

  /**
   * Runs `request` on the current leader, and calls `done` once. On a timeout, the error is
   * SERVER_NO_LEADER if no leader is known and the last attempt was not forwarded, else
   * SERVER_TIMEOUT.
   */
  ask<T>(request: LeaderRequest<T>, done: LeaderDone<T>): void {
    const startMs = this.#ports.clock.monotonicMs();
    this.#try(request, done, { startMs, wasForwarded: false });
  }

  /**
   * To be called when raft reports a leader. Lease requests from an earlier term are
   * retried, since a paused leader would hold them for longer than a short lease lasts.
   */
  leaderIs(leader: MemberId): void {
    const { term } = this.#ports.node;
    if (leader === NO_MEMBER || term === this.#lastTerm) return;
    this.#lastTerm = term;
    this.#ports.requests?.abortLeaseRequests();
  }

  /** Makes pending requests fail with SERVER_STOPPED at their next retry. */
  stop(): void {
    this.#isStopped = true;
  }

  #try<T>(
    request: LeaderRequest<T>,
    done: LeaderDone<T>,
    { startMs, wasForwarded }: Progress,
  ): void {
    const { node, clock, scheduler } = this.#ports;
    const retry = (isForwarded = false): void => {
      const progress = { startMs, wasForwarded: isForwarded };
      scheduler.after(RETRY_MS, () => {
        if (request.caller?.cancelled === true) done({ error: callCancelled() });
        else this.#try(request, done, progress);
      });
    };
    const { here } = request;
    if (this.#isStopped) {
      done({ error: serverStopped() });
      return;
    }
    if (runningMsSince(clock, startMs) >= this.#timeoutMs) {
      done({ error: this.#timeoutError(wasForwarded) });
    } else if (node.isLeader && here !== undefined) {
      here((result) => {
        const { error } = result;
        if (error instanceof CodedError && error.code === 'LEASE_NOT_PRIMARY') retry();
        else done(result);
      });
    } else {
      this.#forward(request, { done, retry });
    }
  }

  #timeoutError(wasForwarded: boolean): ServerError {
    const { node, state } = this.#ports;
    return !wasForwarded && state.cluster.member(node.leader) === undefined
      ? new ServerError('SERVER_NO_LEADER', 'no leader')
      : new ServerError('SERVER_TIMEOUT', 'request timed out');
  }

  #forward<T>(request: LeaderRequest<T>, { done, retry }: AttemptCallbacks<T>): void {
    const { node, state, requests, scheduler } = this.#ports;
    const { cluster } = state;
    const leader = cluster.member(node.leader);
    if (leader === undefined || requests === undefined) {
      retry();
      return;
    }
    // `done` runs through the member's scheduler, which reports an exception in it.
    request.there(requests, leader.peerURLs).then(
      (value) => scheduler.defer(() => done({ value })),
      (error: unknown) => {
        if (isFinalError(error)) scheduler.defer(() => done({ error }));
        else retry(true);
      },
    );
  }
}

/** The retry state of a pending request. */
interface Progress {
  readonly startMs: number;
  /** Whether the last attempt was forwarded, and got no response. */
  readonly wasForwarded: boolean;
}

/** Each attempt calls exactly one of these. */
interface AttemptCallbacks<T> {
  readonly done: LeaderDone<T>;
  /** Schedules a retry. `isForwarded`: this attempt was forwarded, and got no response. */
  readonly retry: (isForwarded?: boolean) => void;
}

function isFinalError(error: unknown): error is CodedError<string> {
  return error instanceof CodedError && FINAL_ERROR_CODES.has(String(error.code));
}
