/**
 * Reads that wait until this member's state is new enough for them.
 *
 * A linearizable read must see all writes that were answered before it came, by whichever member.
 * For that the leader confirms a commit index (ReadIndex, thesis §6.4), and the read runs when that
 * is applied here. All reads of a turn share one such round; the next batch forms while it is under
 * way.
 */
import { assert, defined } from '../../../base/assert.ts';
import { readU32Be, u64BeBytes } from '../../../base/bytes.ts';
import { goDurationText } from '../../../base/go-duration.ts';
import { uint64Of } from '../../../base/halves.ts';
import type { LogIndex } from '../../../base/ids.ts';
import type { Logger } from '../../../base/ports/logger.ts';
import { ServerError } from '../../cluster/server-error.ts';

/** Reads of each kind that may wait at once; more fail with SERVER_TOO_MANY_REQUESTS. */
export const READS_WAITING_MAX = 200_000;

/**
 * A round without an answer is asked for again after this time, as in etcd: messages may be lost.
 */
const RETRY_MS = 500;

/** Reads that are run between two looks at the clock. */
const READS_PER_LOOK = 4;

/** A read that waits. Either of its functions is called, once. */
export interface WaitingRead {
  /** Reads the state and answers; called when the state is new enough. */
  run(): void;
  fail(error: ServerError): void;
}

/** Reads for which the leader is asked together. */
interface Round {
  /** Names the round in messages to the leader and from it. */
  readonly context: bigint;
  readonly deadlineMs: number;
  readonly reads: readonly WaitingRead[];
  /** Number of its reads that have run; they run in order. */
  ran: number;
  /** When the leader was asked last. */
  askedMs: number;
  /** Index that has to be applied before the reads; undefined until the leader has confirmed it. */
  index: LogIndex | undefined;
}

export class LinearizableReads {
  /** Number of rounds that ended because the leader did not confirm them in time. */
  slowRounds = 0;
  /** Number of rounds that ended because the leader changed. */
  failedRounds = 0;
  readonly #timeoutMs: number;
  readonly #logger: Pick<Logger, 'warn'>;
  /** Reads for the next round. Their time begins with it: the round before has a time-out, too. */
  #forming: WaitingRead[] = [];
  /** Rounds that wait for the leader or for their index to be applied, oldest first. */
  readonly #rounds: Round[] = [];
  /** Number of reads that wait, in rounds or for the next one. */
  #waiting = 0;
  /** The last round that ended without an answer, which may still come; 0 for none. */
  #unanswered = 0n;

  constructor(timeoutMs: number, logger: Pick<Logger, 'warn'>) {
    this.#timeoutMs = timeoutMs;
    this.#logger = logger;
  }

  /** Whether a round is to be started: there are reads for it, and the leader owes no answer. */
  get hasForming(): boolean {
    return this.#forming.length > 0 && !this.#rounds.some((round) => round.index === undefined);
  }

  /** Adds a read to the next round. */
  add(read: WaitingRead): void {
    if (this.#waiting >= READS_WAITING_MAX) {
      read.fail(new ServerError('SERVER_TOO_MANY_REQUESTS', 'too many requests'));
      return;
    }
    this.#waiting += 1;
    this.#forming.push(read);
  }

  /**
   * Starts a round, named `context`, for the reads that have come. The caller asks the leader now.
   */
  startRound(context: bigint, nowMs: number): void {
    assert(this.#forming.length > 0, 'a round has reads');
    const reads = this.#forming;
    this.#forming = [];
    const deadlineMs = nowMs + this.#timeoutMs;
    this.#rounds.push({ context, deadlineMs, reads, ran: 0, askedMs: nowMs, index: undefined });
  }

  /** Names of the rounds that the leader has not confirmed yet. */
  unconfirmed(): bigint[] {
    return this.#unconfirmed.map(({ context }) => context);
  }

  /** Names of the rounds that have waited long enough for an answer. The caller asks again now. */
  overdue(nowMs: number): bigint[] {
    const overdue = this.#unconfirmed.filter(({ askedMs }) => askedMs + RETRY_MS <= nowMs);
    for (const round of overdue) {
      round.askedMs = nowMs;
      this.#logger.warn('waiting for ReadIndex response took too long, retrying', {
        'sent-request-id': round.context,
        'retry-timeout': goDurationText(RETRY_MS),
      });
    }
    return overdue.map(({ context }) => context);
  }

  get #unconfirmed(): Round[] {
    return this.#rounds.filter(({ index }) => index === undefined);
  }

  /**
   * To be called when the leader has confirmed a round: its reads may run once `index` is applied.
   */
  confirmed(context: bigint, index: LogIndex): void {
    const round = this.#rounds.find((candidate) => candidate.context === context);
    if (round !== undefined) round.index ??= index;
    else if (context === this.#unanswered) {
      this.#logger.warn(
        'ignored out-of-date read index response; local node read indexes queueing up and waiting to be in sync with leader',
        { 'received-request-id': context },
      );
    }
  }

  /**
   * To be called when everything up to `index` is applied: runs the reads that waited for it, at
   * least one, until `isOver` says that the time is up. True when some of them are left.
   */
  applied(index: LogIndex, isOver: () => boolean = () => false): boolean {
    for (let ran = 1; ; ran++) {
      const round = this.#rounds.find((r) => r.index !== undefined && r.index <= index);
      if (round === undefined) return false;
      const read = defined(round.reads[round.ran], 'a round with nothing left to run is forgotten');
      this.#waiting -= 1;
      if (++round.ran === round.reads.length) this.#rounds.splice(this.#rounds.indexOf(round), 1);
      read.run();
      if (ran % READS_PER_LOOK === 0 && isOver()) return true;
    }
  }

  /** Fails all rounds whose time is over. */
  expire(nowMs: number): void {
    for (const round of this.#rounds.filter((candidate) => candidate.deadlineMs <= nowMs)) {
      this.#rounds.splice(this.#rounds.indexOf(round), 1);
      if (round.index === undefined) this.#timedOut(round);
      const error = new ServerError('SERVER_TIMEOUT', 'request timed out');
      this.#fail(round.reads.slice(round.ran), error);
    }
  }

  /** Fails the rounds that the former leader was asked for, as it will not answer any more. */
  leaderChanged(): void {
    const error = new ServerError('SERVER_LEADER_CHANGED', 'leader changed');
    for (const round of this.#rounds.filter((candidate) => candidate.index === undefined)) {
      this.failedRounds++;
      this.#rounds.splice(this.#rounds.indexOf(round), 1);
      this.#fail(round.reads, error);
    }
  }

  /** Fails all reads, as the member stops. */
  failAll(error: ServerError): void {
    for (const { reads, ran } of this.#rounds.splice(0)) this.#fail(reads.slice(ran), error);
    this.#fail(this.#forming.splice(0), error);
  }

  #timedOut({ context }: Round): void {
    this.slowRounds++;
    this.#unanswered = context;
    this.#logger.warn(
      'timed out waiting for read index response (local node might have slow network)',
      { timeout: goDurationText(this.#timeoutMs) },
    );
  }

  #fail(reads: readonly WaitingRead[], error: ServerError): void {
    this.#waiting -= reads.length;
    for (const read of reads) read.fail(error);
  }
}

/** The name of a round as messages carry it: 8 bytes, big endian, as etcd's. */
export function readContext(id: bigint): Uint8Array {
  return u64BeBytes(id);
}

/** The name of the round that a message carries. */
export function readContextId(context: Uint8Array): bigint {
  return uint64Of(readU32Be(context, 4), readU32Be(context, 0));
}

/** Time that a read may wait for its index to be applied, as in etcd. */
const APPLIED_TIMEOUT_MS = 1000;

interface Waiting {
  /** Index that has to be applied first. */
  readonly index: LogIndex;
  readonly deadlineMs: number;
  readonly read: WaitingRead;
}

/**
 * Reads of what only the leader knows, such as how long a lease has to live. Each runs when all
 * that was committed as it came is applied, whoever leads by then. They run in the order of their
 * coming.
 */
export class AppliedReads {
  /** In the order of coming, which is the order of indexes and of deadlines, too. */
  readonly #waiting = new Set<Waiting>();

  /**
   * Runs `read` when `index` is applied, which is the commit index now. That is at once if it is
   * applied already and no other read waits.
   */
  add(read: WaitingRead, at: { index: LogIndex; applied: LogIndex; nowMs: number }): void {
    const { index, applied, nowMs } = at;
    if (index <= applied && this.#waiting.size === 0) {
      read.run();
    } else if (this.#waiting.size >= READS_WAITING_MAX) {
      read.fail(new ServerError('SERVER_TOO_MANY_REQUESTS', 'too many requests'));
    } else {
      this.#waiting.add({ index, deadlineMs: nowMs + APPLIED_TIMEOUT_MS, read });
    }
  }

  /** To be called when everything up to `index` is applied: runs the reads that waited for it. */
  applied(index: LogIndex): void {
    for (const waiting of this.#waiting) {
      if (waiting.index > index) return;
      this.#waiting.delete(waiting);
      waiting.read.run();
    }
  }

  /** Fails the reads that have waited for too long. */
  expire(nowMs: number): void {
    for (const waiting of this.#waiting) {
      if (waiting.deadlineMs > nowMs) return;
      this.#waiting.delete(waiting);
      waiting.read.fail(
        new ServerError('SERVER_TIMEOUT_WAIT_APPLIED', 'the applied index lags behind'),
      );
    }
  }

  /** Fails all reads, as the member stops. */
  failAll(error: ServerError): void {
    for (const waiting of this.#waiting) {
      this.#waiting.delete(waiting);
      waiting.read.fail(error);
    }
  }
}
