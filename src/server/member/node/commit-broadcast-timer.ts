/**
 * Has the other members told what is committed when no append takes the news along soon. Raft keeps a
 * commit index back from members that nobody waits at; see `defersCommit` in its options.
 */
import type { LogIndex } from '../../../base/ids.ts';
import type { Clock } from '../../../base/ports/clock.ts';
import type { Scheduler } from '../../../base/ports/scheduler.ts';
import type { Raft } from '../../../raft/index.ts';

/**
 * Longest time for which a commit index is kept back. The next write of a client that sends one at a
 * time comes sooner; watchers at other members see an event so much later at most.
 */
const BROADCAST_DELAY_MS = 1;

export interface CommitBroadcastTimerPorts {
  readonly raft: Pick<Raft, 'hasUnsentCommit' | 'broadcastCommit' | 'commitIndex'>;
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  /** Has the messages sent that raft has made. */
  readonly wake: () => void;
}

export class CommitBroadcastTimer {
  readonly #ports: CommitBroadcastTimerPorts;
  /** The newest commit index that was seen to be kept back, and since when. */
  #index: LogIndex = 0;
  #sinceMs = 0;
  #isPlanned = false;

  constructor(ports: CommitBroadcastTimerPorts) {
    this.#ports = ports;
  }

  /** Looks whether raft keeps something back; to be called after each of its turns. */
  look(): void {
    const { raft, clock } = this.#ports;
    if (raft.commitIndex === this.#index || !raft.hasUnsentCommit) return;
    this.#index = raft.commitIndex;
    this.#sinceMs = clock.monotonicMs();
    if (!this.#isPlanned) this.#plan();
  }

  #plan(): void {
    this.#isPlanned = true;
    this.#ports.scheduler.after(BROADCAST_DELAY_MS, () => {
      this.#isPlanned = false;
      const { raft, clock, wake } = this.#ports;
      if (!raft.hasUnsentCommit) return;
      if (clock.monotonicMs() - this.#sinceMs < BROADCAST_DELAY_MS) {
        this.#plan();
        return;
      }
      raft.broadcastCommit();
      wake();
    });
  }
}
