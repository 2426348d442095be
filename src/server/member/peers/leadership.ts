/**
 * Says whether a leader can be sure that it still leads. After a pause, because of a slow disk or a
 * stopped process, the others may have elected a new leader without its knowledge. Then it must not
 * answer from its own state alone, for example that a lease is over.
 */
import type { Clock } from '../../../base/ports/clock.ts';
import { ServerError } from '../../cluster/server-error.ts';
import type { WaitingRead } from '../node/reads.ts';

/** Longest pause, in ticks, after which a leader is still sure: an election takes longer. */
const TICKS_MISSING_MAX = 3;

export interface LeadershipPorts {
  readonly raft: { readonly isLeader: boolean };
  readonly clock: Clock;
  /** Runs a read when this member's state is at least as new as now. */
  readonly linearizable: (read: WaitingRead) => void;
}

export class Leadership {
  readonly #ports: LeadershipPorts;
  readonly #missingMsMax: number;
  #tickedMs: number;
  /** Whether there was a longer pause since a majority confirmed the last time that it leads. */
  #isDoubtful = false;

  constructor(options: { readonly heartbeatIntervalMs: number }, ports: LeadershipPorts) {
    this.#missingMsMax = TICKS_MISSING_MAX * options.heartbeatIntervalMs;
    this.#ports = ports;
    this.#tickedMs = ports.clock.monotonicMs();
  }

  /** To be called at every tick of raft: notices pauses. */
  ticked(): void {
    this.#isDoubtful ||= this.#isHeldUp;
    this.#tickedMs = this.#ports.clock.monotonicMs();
  }

  /** False when a leader has to {@link confirm} that it still leads before it acts as one. */
  get isSure(): boolean {
    return !this.#isDoubtful && !this.#isHeldUp;
  }

  /**
   * Runs `read` if this member leads: at once when that is sure, else after a majority has
   * confirmed it. Fails `read` with SERVER_NOT_LEADER when it does not lead, and as other reads
   * when nobody answers.
   */
  confirm(read: WaitingRead): void {
    if (this.isSure) return read.run();
    this.#ports.linearizable({
      run: () => {
        this.#isDoubtful = false;
        if (this.#ports.raft.isLeader) read.run();
        else read.fail(new ServerError('SERVER_NOT_LEADER', 'not leader'));
      },
      fail: (error) => read.fail(error),
    });
  }

  get #isHeldUp(): boolean {
    return this.#ports.clock.monotonicMs() - this.#tickedMs > this.#missingMsMax;
  }
}
