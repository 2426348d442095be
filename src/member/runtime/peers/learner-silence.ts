/**
 * A learner whose disk hangs or is full ignores raft messages, so that its leader stops sending
 * snapshots. While an etcd leader sends one, it holds a read transaction and keeps its whole raft
 * log in memory. It waits without a timeout, and retries without a pause.
 */
import type { MemberId } from '../../../base/ids.ts';
import type { Clock } from '../../../base/ports/clock.ts';
import { FileError } from '../../../base/ports/file-system.ts';
import type { Logger } from '../../../base/ports/logger.ts';
import type { SnapshotExchange } from '../../../base/ports/peer-transport.ts';
import type { Scheduler } from '../../../base/ports/scheduler.ts';
import { Timeout } from '../../../base/running-time.ts';
import type { Message } from '../../../pb/index.ts';

/**
 * A disk hangs if it accepts no write of the WAL, or no part of a snapshot, for this long. On a
 * disk that is merely slow, silence would make the learner fall behind until it needs a snapshot.
 */
export const HUNG_MS = 30_000;
/** The slowest tolerated rate of syncing and verifying a snapshot file after its last chunk. */
const FINISH_BYTES_PER_MS = 2000;
/**
 * How long a learner stays silent after a snapshot did not fit on its disk. The time doubles with
 * each failure, so that an operator who frees space at once need not wait for the longest.
 */
export const FIRST_NO_SPACE_SILENCE_MS = 10_000;
export const NO_SPACE_SILENCE_MS = 300_000;

export interface LearnerSilencePorts {
  readonly id: MemberId;
  /** For how long the WAL has been stalled; 0 on a voter. */
  readonly learnerStallMs: () => number;
  readonly exchange: SnapshotExchange<Message>;
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly logger: Logger;
}

export class LearnerSilence implements SnapshotExchange<Message> {
  readonly #ports: LearnerSilencePorts;
  /** The saves that have timed out, and still wait for the disk. */
  readonly #hung = new Set<Message>();
  #fullUntilMs = -Infinity;
  #nextSilenceMs = FIRST_NO_SPACE_SILENCE_MS;

  constructor(ports: LearnerSilencePorts) {
    this.#ports = ports;
  }

  get isSilent(): boolean {
    const { learnerStallMs, clock } = this.#ports;
    const isHung = this.#hung.size > 0 || learnerStallMs() >= HUNG_MS;
    return isHung || clock.monotonicMs() < this.#fullUntilMs;
  }

  readonly open: SnapshotExchange<Message>['open'] = (message, format) =>
    this.#ports.exchange.open(message, format);

  readonly save: SnapshotExchange<Message>['save'] = (message, body, format) => {
    const { id, exchange } = this.#ports;
    // Only a learner may go silent, since a voter's silence could cost the quorum. The role is read
    // from the snapshot, because a joining member has no membership yet.
    const isLearner = message.snapshot?.metadata.confState.learners.includes(id) === true;
    return isLearner && format === 'bbolt'
      ? this.#saveInTime(message, body)
      : exchange.save(message, body, format);
  };

  #awaitSpace(): void {
    const { clock, logger } = this.#ports;
    logger.warn('a snapshot did not fit on the disk; this learner ignores its leader for a while', {
      seconds: this.#nextSilenceMs / 1000,
      advice: 'free space; a restart ends the wait',
    });
    this.#fullUntilMs = clock.monotonicMs() + this.#nextSilenceMs;
    this.#nextSilenceMs = Math.min(2 * this.#nextSilenceMs, NO_SPACE_SILENCE_MS);
  }

  #saveInTime(message: Message, body: AsyncIterable<Uint8Array>): Promise<void> {
    const ports = this.#ports;
    return new Promise((resolve, reject) => {
      const abort = (): void => {
        this.#hung.add(message);
        const reason = 'the disk has stopped accepting the snapshot';
        reject(new FileError('FILE_IO', { path: 'member/snap', message: reason }));
      };
      let timeout = new Timeout(ports, HUNG_MS, abort);
      async function* timed(): AsyncGenerator<Uint8Array> {
        let bytes = 0;
        for await (const chunk of body) {
          timeout.touch();
          bytes += chunk.length;
          yield chunk;
        }
        timeout.cancel();
        timeout = new Timeout(ports, HUNG_MS + bytes / FINISH_BYTES_PER_MS, abort);
      }
      const fail = (error: unknown): void => {
        if (error instanceof FileError && error.code === 'FILE_NO_SPACE') this.#awaitSpace();
        reject(error);
      };
      void ports.exchange
        .save(message, timed(), 'bbolt')
        .then(resolve, fail)
        .finally(() => {
          timeout.cancel();
          this.#hung.delete(message);
        });
    });
  }
}
