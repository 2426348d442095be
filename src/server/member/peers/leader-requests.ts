/**
 * Questions that only the leader can answer, such as how long a lease has to live. They are
 * answered here if this member leads, else the leader is asked over the peer port, again and again
 * until there is an answer.
 */
import { CodedError } from '../../../base/coded-error.ts';
import type { LeaseId, MemberId, Term } from '../../../base/ids.ts';
import type { Clock } from '../../../base/ports/clock.ts';
import type { Scheduler } from '../../../base/ports/scheduler.ts';
import type { LeaseInfo } from '../../../lease/index.ts';
import type { Caller } from '../../../mvcc/index.ts';
import { NO_MEMBER } from '../../../raft/index.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import type { ClusterMember } from '../../cluster/member.ts';
import { callCancelled, ServerError } from '../../cluster/server-error.ts';
import type { WaitingRead } from '../node/reads.ts';
import type { Leadership } from './leadership.ts';

/** Time between two tries to get an answer: leaders change, and connections fail. */
const RETRY_MS = 50;

/**
 * Asks the member at `peerURLs`. A question that rejects with one of {@link ANSWERS} was answered
 * by that error; one that rejects with anything else got no answer.
 */
export interface LeaderRequests {
  /** Renews a lease, and resolves with its new TTL in seconds. */
  renew(peerURLs: readonly string[], id: LeaseId): Promise<number>;
  /** Resolves with what the leader knows of a lease, or with undefined when there is none. */
  timeToLive(
    peerURLs: readonly string[],
    id: LeaseId,
    withKeys: boolean,
  ): Promise<LeaseInfo | undefined>;
  /** Makes a learner a voter, and resolves with all members as they are then. */
  promote(
    peerURLs: readonly string[],
    id: MemberId,
    token?: string,
  ): Promise<readonly ClusterMember[]>;
  /** Makes all pending lease requests reject. Promotions continue: they are not idempotent. */
  abortLeaseRequests(): void;
}

/** Codes of errors that are a leader's answer, not a failure to get one. */
const ANSWERS: ReadonlySet<string> = new Set([
  'LEASE_NOT_FOUND',
  'MEMBERSHIP_ID_NOT_FOUND',
  'MEMBERSHIP_NOT_LEARNER',
  'SERVER_LEARNER_NOT_READY',
]);

export type LeaderAnswer<T> =
  | { readonly value: T; readonly error?: undefined }
  | { readonly value?: undefined; readonly error: Error };

export interface LeaderRequest<T> {
  /** Once it has cancelled, the request is not retried. */
  readonly caller?: Caller;
  /**
   * Answers as the leader. Throws LEASE_NOT_PRIMARY when this member has begun to lead, but has not
   * applied all entries of former terms: the question is then asked again.
   */
  readonly here?: () => T;
  /**
   * The step before `here`, as the leader. It calls `done` once; after an error the question
   * is asked again.
   */
  readonly before?: (done: (error?: Error) => void) => void;
  /**
   * Whether `here` can answer at once, as it needs no entry that is still to be applied. Without
   * it, or if it says no, the answer waits until everything committed by now is applied.
   */
  readonly isReady?: () => boolean;
  /** Asks the leader, which is another member. */
  readonly there: (leader: LeaderRequests, peerURLs: readonly string[]) => Promise<T>;
}

export interface LeaderRequestHandlerPorts {
  readonly raft: { readonly isLeader: boolean; readonly leader: MemberId; readonly term: Term };
  readonly member: { readonly cluster: Cluster };
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  /** Makes sure that this member still leads before it answers by itself. */
  readonly leadership: Pick<Leadership, 'confirm'>;
  /** Runs a read when everything committed by now is applied. */
  readonly whenApplied: (read: WaitingRead) => void;
  /** Carries questions to other members; undefined for a member that is connected to none. */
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
   * Calls the current leader; `done` is called once, with the response or with an error. When the time is
   * over, that is SERVER_NO_LEADER if no leader is known and the last try asked nobody, else
   * SERVER_TIMEOUT.
   */
  ask<T>(question: LeaderRequest<T>, done: (answer: LeaderAnswer<T>) => void): void {
    const deadlineMs = this.#ports.clock.monotonicMs() + this.#timeoutMs;
    this.#try(question, done, { deadlineMs, wasAsked: false });
  }

  /**
   * To be called when raft reports a leader. Lease requests from an earlier term are
   * retried, since a paused leader would hold them for longer than a short lease lasts.
   */
  leaderIs(leader: MemberId): void {
    const { term } = this.#ports.raft;
    if (leader === NO_MEMBER || term === this.#lastTerm) return;
    this.#lastTerm = term;
    this.#ports.requests?.abortLeaseRequests();
  }

  /** Asks nobody any more. Questions without an answer fail when they would be asked again. */
  stop(): void {
    this.#isStopped = true;
  }

  #try<T>(
    question: LeaderRequest<T>,
    done: (answer: LeaderAnswer<T>) => void,
    { deadlineMs, wasAsked }: Progress,
  ): void {
    const { raft, clock, scheduler, leadership, whenApplied } = this.#ports;
    const again = (isAsked = false): void => {
      const progress = { deadlineMs, wasAsked: isAsked };
      scheduler.after(RETRY_MS, () => {
        if (question.caller?.cancelled === true) done({ error: callCancelled() });
        else this.#try(question, done, progress);
      });
    };
    const { here, before, isReady } = question;
    if (this.#isStopped) {
      done({ error: new ServerError('SERVER_STOPPED', 'server stopped') });
      return;
    }
    if (clock.monotonicMs() >= deadlineMs) {
      done({ error: this.#nobodyAnswered(wasAsked) });
    } else if (raft.isLeader && here !== undefined) {
      // A stalled leader transfers leadership at about the time at which the wait for apply fails.
      const fail = (error: ServerError): void => (raft.isLeader ? done({ error }) : again());
      const goOn = (error?: Error): void => {
        if (error === undefined) answerHere(here, { done, again });
        else again();
      };
      const answer = (): void => (before === undefined ? goOn() : before(goOn));
      const run = (): void => {
        if (isReady?.() === true) answer();
        else whenApplied({ run: answer, fail });
      };
      leadership.confirm({ run, fail: () => again() });
    } else {
      this.#askThere(question, { done, again });
    }
  }

  #nobodyAnswered(wasAsked: boolean): ServerError {
    const { raft, member } = this.#ports;
    return !wasAsked && member.cluster.member(raft.leader) === undefined
      ? new ServerError('SERVER_NO_LEADER', 'no leader')
      : new ServerError('SERVER_TIMEOUT', 'request timed out');
  }

  #askThere<T>(question: LeaderRequest<T>, { done, again }: Ways<T>): void {
    const { raft, member, requests, scheduler } = this.#ports;
    const { cluster } = member;
    const leader = cluster.member(raft.leader);
    if (leader === undefined || requests === undefined) {
      again();
      return;
    }
    // `done` runs in a turn of the member, so that an exception in it ends the member.
    question.there(requests, leader.peerURLs).then(
      (value) => scheduler.defer(() => done({ value })),
      (error: unknown) => {
        if (isAnswer(error)) scheduler.defer(() => done({ error }));
        else again(true);
      },
    );
  }
}

/** The state of a question that has no answer yet. */
interface Progress {
  readonly deadlineMs: number;
  /** Whether the last try asked another member, which did not answer. */
  readonly wasAsked: boolean;
}

/** The two ways in which a try can end. */
interface Ways<T> {
  readonly done: (answer: LeaderAnswer<T>) => void;
  /** Tries again later. `isAsked`: another member was asked, and did not answer. */
  readonly again: (isAsked?: boolean) => void;
}

function answerHere<T>(here: () => T, { done, again }: Ways<T>): void {
  let value: T;
  try {
    value = here();
  } catch (error) {
    // This member has begun to lead, and has entries of former terms to apply; or it leads no more.
    if (error instanceof CodedError && error.code === 'LEASE_NOT_PRIMARY') again();
    else done({ error: error as Error });
    return;
  }
  done({ value });
}

function isAnswer(error: unknown): error is CodedError<string> {
  return error instanceof CodedError && ANSWERS.has(String(error.code));
}
