/**
 * Bounds how long a leader defers a new commit index. With raft's `defersCommit`, the leader does
 * not send an empty MsgApp to a follower that is not waiting for the commit, but lets the next
 * MsgApp carry the index. This timer sends the empty MsgApp if no other follows soon.
 */
import type { LogIndex } from '../../../base/ids.ts';
import type { Clock } from '../../../base/ports/clock.ts';
import type { Scheduler } from '../../../base/ports/scheduler.ts';
import type { Raft } from '../../../raft/index.ts';

/**
 * How long the newest commit index stays unsent before it is broadcast. A client that writes
 * sequentially sends its next write sooner. Watchers on followers see events about this much later.
 */
const BROADCAST_DELAY_MS = 1;

export interface CommitBroadcastTimerPorts {
  readonly raft: Pick<Raft, 'hasUnsentCommit' | 'broadcastCommit' | 'commitIndex'>;
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  /** Schedules a turn of the Ready loop, which sends the MsgApps. */
  readonly wake: () => void;
}

export class CommitBroadcastTimer {
  readonly #ports: CommitBroadcastTimerPorts;
  /** The newest commit index that was seen unsent, and when it was first seen. */
  #index: LogIndex = 0;
  #sinceMs = 0;
  #isArmed = false;

  constructor(ports: CommitBroadcastTimerPorts) {
    this.#ports = ports;
  }

  /** Arms the timer if there is a new unsent commit index. To be called after handling Readys. */
  check(): void {
    const { raft, clock } = this.#ports;
    if (raft.commitIndex === this.#index || !raft.hasUnsentCommit) return;
    this.#index = raft.commitIndex;
    this.#sinceMs = clock.monotonicMs();
    if (!this.#isArmed) this.#arm();
  }

  #arm(): void {
    this.#isArmed = true;
    this.#ports.scheduler.after(BROADCAST_DELAY_MS, () => {
      this.#isArmed = false;
      const { raft, clock, wake } = this.#ports;
      if (!raft.hasUnsentCommit) return;
      // A newer index was deferred after the timer was armed, and gets the full delay.
      if (clock.monotonicMs() - this.#sinceMs < BROADCAST_DELAY_MS) {
        this.#arm();
        return;
      }
      raft.broadcastCommit();
      wake();
    });
  }
}
