/**
 * Reads that wait for the applied index to catch up.
 *
 * A linearizable read must see every write that any member acknowledged before the read arrived.
 * The leader confirms its commit index with a quorum (ReadIndex, Raft thesis §6.4), and the read
 * runs once that index is applied locally. As in etcd's `linearizableReadLoop`, reads are batched:
 * a *round* is one ReadIndex request, its retries, and the reads that share them. A read never
 * joins a round that has started, because that round's index may predate a write that the read must
 * see. Unlike etcd's, rounds overlap.
 */

import { assert, defined } from '../../../base/assert.ts';
import { readU32Be, u64BeBytes } from '../../../base/bytes.ts';
import { goDurationText } from '../../../base/go-duration.ts';
import { uint64Of } from '../../../base/halves.ts';
import type { LogIndex } from '../../../base/ids.ts';
import type { Logger } from '../../../base/ports/logger.ts';
import { type RunningClock, runningMsSince } from '../../../base/running-time.ts';
import type { Call } from '../../../grpc/index.ts';
import { ServerError } from '../../cluster/server-error.ts';
import { RoundPacer, type RoundPacerPorts } from './round-pacer.ts';

/** Limit for the waiting reads of each class below; more fail with SERVER_TOO_MANY_REQUESTS. */
export const READS_WAITING_MAX = 200_000;

/** An unconfirmed ReadIndex is resent after this time, as in etcd: messages can be lost. */
const RETRY_MS = 500;

const READS_PER_CLOCK_READ = 4;

/** The part of a gRPC call that decides whether it may be redirected to another member. */
export type RedirectableCall = Pick<Call, 'redirect'>;

/** A waiting read. Exactly one of its methods is called, once, possibly synchronously. */
export interface WaitingRead {
  /** The client's call, if the read may be failed in order to redirect it. */
  readonly call?: RedirectableCall | undefined;
  /** Performs the read and responds. Called when the required index is applied. */
  run(): void;
  fail(error: ServerError): void;
}

export interface LinearizableReadsPorts extends RoundPacerPorts {
  readonly logger: Pick<Logger, 'warn'>;
  /** Sends a ReadIndex request with an ID that was never used before (NODE-I26), and returns it. */
  readonly requestReadIndex: () => bigint;
}

interface Round {
  /**
   * The IDs of the first request and of each retry. A response to any of them confirms the round;
   * otherwise a round trip above {@link RETRY_MS} would confirm none.
   */
  readonly requestIds: bigint[];
  readonly startMs: number;
  /** When the round's timeout began to run; see {@link LinearizableReads}. */
  waitingSinceMs: number;
  reads: readonly WaitingRead[];
  /** How many of `reads` have run. A large round can take several turns. */
  ran: number;
  /** When the ReadIndex request was last sent. */
  sentMs: number;
  /** The read index; Infinity until the leader has confirmed it. */
  index: LogIndex;
}

/**
 * A round's timeout does not run while an earlier round is unconfirmed, since etcd would not have
 * sent it yet. Otherwise, reads would fail in outages that they outlast in etcd (NODE-I2).
 */
export class LinearizableReads {
  /** Rounds that timed out unconfirmed: `etcd_server_slow_read_indexes_total`. */
  slowRounds = 0;
  /** Requests that were lost to a leader change: `etcd_server_read_indexes_failed_total`. */
  failedRounds = 0;
  readonly #timeoutMs: number;
  readonly #ports: LinearizableReadsPorts;
  readonly #pacer: RoundPacer;
  #nextRound: WaitingRead[] = [];
  /** Rounds that wait for their read index, oldest first. */
  #unconfirmed: Round[] = [];
  /** Rounds that wait for their read index to be applied, oldest first. */
  #confirmed: Round[] = [];
  /** The number of reads that have not run. */
  #waiting = 0;
  /** The request IDs of the last round that timed out unconfirmed, to log a late response. */
  #timedOutIds: readonly bigint[] = [];

  constructor(timeoutMs: number, ports: LinearizableReadsPorts) {
    this.#timeoutMs = timeoutMs;
    this.#ports = ports;
    this.#pacer = new RoundPacer(ports);
  }

  get hasReads(): boolean {
    return this.#waiting > 0;
  }

  /** Adds a read to the next round. */
  add(read: WaitingRead): void {
    if (this.#waiting >= READS_WAITING_MAX) {
      read.fail(new ServerError('SERVER_TOO_MANY_REQUESTS', 'too many requests'));
      return;
    }
    this.#waiting += 1;
    this.#nextRound.push(read);
  }

  /** Starts a round with all queued reads, if there are any and the pacer admits it. */
  startRound(nowMs: number): void {
    const reads = this.#nextRound;
    if (reads.length === 0 || !this.#pacer.admit(this.#unconfirmed, nowMs)) return;
    this.#nextRound = [];
    this.#unconfirmed.push({
      requestIds: [this.#ports.requestReadIndex()],
      startMs: nowMs,
      waitingSinceMs: nowMs,
      reads,
      ran: 0,
      sentMs: nowMs,
      index: Infinity,
    });
  }

  /** Sends one more request for all unconfirmed rounds, if there are any. */
  retry(nowMs: number): void {
    if (this.#unconfirmed.length === 0) return;
    const requestId = this.#ports.requestReadIndex();
    for (const round of this.#unconfirmed) {
      round.requestIds.push(requestId);
      round.sentMs = nowMs;
    }
  }

  /** Retries if a round's last request has had no response for {@link RETRY_MS}. */
  retryIfOverdue(nowMs: number): void {
    const [round] = this.#unconfirmed;
    if (round === undefined || nowMs < round.sentMs + RETRY_MS) return;
    this.#ports.logger.warn('waiting for ReadIndex response took too long, retrying', {
      'sent-request-id': round.requestIds.at(-1),
      'retry-timeout': goDurationText(RETRY_MS),
    });
    this.retry(nowMs);
  }

  /**
   * Handles a ReadState. It also confirms the earlier rounds, whose reads had arrived when its
   * request was sent. Retries can yield several for one round; the first is kept.
   */
  confirmed(requestId: bigint, index: LogIndex): void {
    if (this.#timedOutIds.includes(requestId)) {
      this.#ports.logger.warn(
        'ignored out-of-date read index response; local node read indexes queueing up and waiting to be in sync with leader',
        { 'received-request-id': requestId },
      );
    }
    const last = this.#unconfirmed.findLastIndex((round) => round.requestIds.includes(requestId));
    if (last < 0) return;
    for (const round of this.#unconfirmed.splice(0, last + 1)) {
      round.index = index;
      this.#confirmed.push(round);
    }
    if (this.#nextRound.length > 0) this.#ports.wake();
  }

  /**
   * Runs the reads whose read index is at most the applied `index`. Stops early, and returns true,
   * when `isOver` reports that the time slice is used up: the caller must then call again. Some
   * reads run before `isOver` is first checked, so applying entries cannot starve them.
   */
  applied(index: LogIndex, isOver: () => boolean = () => false): boolean {
    for (let ran = 1; ; ran++) {
      const round = this.#confirmed.find((r) => r.index <= index);
      if (round === undefined) return false;
      const read = defined(round.reads[round.ran], 'a queued round must have a read left');
      this.#waiting -= 1;
      if (++round.ran === round.reads.length)
        this.#confirmed.splice(this.#confirmed.indexOf(round), 1);
      read.run();
      if (ran % READS_PER_CLOCK_READ === 0 && isOver()) return true;
    }
  }

  /**
   * Fails the remaining reads of every round that is past its deadline. If that round is
   * unconfirmed, the reads of all later ones are queued for a new round.
   */
  expire(clock: RunningClock): void {
    const isOverdue = (round: Round): boolean =>
      runningMsSince(clock, round.waitingSinceMs) >= this.#timeoutMs;
    const expired = this.#confirmed.filter(isOverdue);
    this.#confirmed = this.#confirmed.filter((round) => !expired.includes(round));
    const [oldest, ...later] = this.#unconfirmed;
    for (const round of later) round.waitingSinceMs = clock.monotonicMs();
    if (oldest !== undefined && isOverdue(oldest)) {
      this.#unconfirmed = [];
      this.#nextRound = later.flatMap((round) => round.reads).concat(this.#nextRound);
      this.#timedOut(oldest);
      expired.push(oldest);
    }
    for (const { reads, ran } of expired) {
      this.#fail(reads.slice(ran), new ServerError('SERVER_TIMEOUT', 'request timed out'));
    }
  }

  /**
   * Repeats the request of the unconfirmed rounds, since the old leader will not respond. Confirmed
   * rounds need nothing: their index is committed, whichever member leads.
   */
  leaderChanged(nowMs: number): void {
    if (this.#unconfirmed.length > 0) this.failedRounds++;
    this.retry(nowMs);
  }

  /** Fails the matching reads. A round that has none left is forgotten. */
  failWhere(matches: (read: WaitingRead) => boolean, error: ServerError): void {
    const failed: WaitingRead[] = [];
    const keeps = (read: WaitingRead): boolean => {
      const fails = matches(read);
      if (fails) failed.push(read);
      return !fails;
    };
    const keepsAny = (round: Round): boolean => {
      round.reads = round.reads.slice(round.ran).filter(keeps);
      round.ran = 0;
      return round.reads.length > 0;
    };
    this.#confirmed = this.#confirmed.filter(keepsAny);
    this.#unconfirmed = this.#unconfirmed.filter(keepsAny);
    this.#nextRound = this.#nextRound.filter(keeps);
    this.#fail(failed, error);
  }

  checkInvariants(): void {
    const left = [...this.#unconfirmed, ...this.#confirmed].map(
      ({ reads, ran }) => reads.length - ran,
    );
    assert(
      left.every((count) => count > 0),
      'a queued round must have a read left',
    );
    assert(
      left.reduce((a, b) => a + b, this.#nextRound.length) === this.#waiting,
      'the count of waiting reads must match the rounds',
    );
    assert(
      this.#unconfirmed.every(({ ran }) => ran === 0),
      'NODE-I2: a read must not run before its round is confirmed',
    );
    for (const { requestIds } of this.#unconfirmed)
      assert(
        new Set(requestIds).size === requestIds.length,
        'NODE-I26: each retry must have a new ID',
      );
  }

  #timedOut({ requestIds }: Round): void {
    this.slowRounds++;
    this.#timedOutIds = requestIds;
    this.#ports.logger.warn(
      'timed out waiting for read index response (local node might have slow network)',
      { timeout: goDurationText(this.#timeoutMs) },
    );
  }

  #fail(reads: readonly WaitingRead[], error: ServerError): void {
    this.#waiting -= reads.length;
    assert(this.#waiting >= 0, 'a read must not complete twice');
    for (const read of reads) read.fail(error);
  }
}

/** Encodes a request ID as a ReadIndex request context: 8 bytes, big-endian, as in etcd. */
export function readContext(id: bigint): Uint8Array {
  return u64BeBytes(id);
}

/** The inverse of {@link readContext}. */
export function readContextId(context: Uint8Array): bigint {
  return uint64Of(readU32Be(context, 4), readU32Be(context, 0));
}

/** How long a read in {@link AppliedReads} may wait; the timeout of etcd's `waitAppliedIndex`. */
const APPLIED_TIMEOUT_MS = 1000;

interface Waiting {
  /** The commit index when the read arrived. */
  readonly index: LogIndex;
  readonly sinceMs: number;
  readonly read: WaitingRead;
}

/**
 * Reads that wait until the local commit index at their arrival is applied, like etcd's
 * `waitAppliedIndex`. Lease renewals and TTL queries use this so that they see a committed grant or
 * revocation. There is no quorum check, and a leader change does not fail them. They run in arrival
 * order (NODE-I3).
 */
export class AppliedReads {
  /** In arrival order, which is also the order of indexes and of deadlines. */
  readonly #waiting = new Set<Waiting>();

  /**
   * Runs `read` once `at.index`, the current commit index, is applied: synchronously if it already
   * is and no earlier read is waiting.
   */
  add(read: WaitingRead, at: { index: LogIndex; applied: LogIndex; nowMs: number }): void {
    const { index, applied, nowMs } = at;
    if (index <= applied && this.#waiting.size === 0) {
      read.run();
    } else if (this.#waiting.size >= READS_WAITING_MAX) {
      read.fail(new ServerError('SERVER_TOO_MANY_REQUESTS', 'too many requests'));
    } else {
      this.#waiting.add({ index, sinceMs: nowMs, read });
    }
  }

  /** The index for which the oldest read waits; Infinity if there is none. */
  get nextIndex(): LogIndex {
    return this.#waiting.size === 0
      ? Infinity
      : (this.#waiting.values().next().value as Waiting).index;
  }

  /** Runs the reads that wait for at most the applied `index`. */
  applied(index: LogIndex): void {
    for (const waiting of this.#waiting) {
      if (waiting.index > index) return;
      this.#waiting.delete(waiting);
      waiting.read.run();
    }
  }

  /** Fails the reads that have waited for {@link APPLIED_TIMEOUT_MS}. */
  expire(clock: RunningClock): void {
    for (const waiting of this.#waiting) {
      if (runningMsSince(clock, waiting.sinceMs) < APPLIED_TIMEOUT_MS) return;
      this.#waiting.delete(waiting);
      waiting.read.fail(
        new ServerError(
          'SERVER_TIMEOUT_WAIT_APPLIED',
          'timed out waiting for the applied index to catch up',
        ),
      );
    }
  }

  /** Fails all reads, at shutdown. */
  failAll(error: ServerError): void {
    for (const waiting of this.#waiting) {
      this.#waiting.delete(waiting);
      waiting.read.fail(error);
    }
  }
}
