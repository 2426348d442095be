/**
 * How old a learner's data may be. The commit index cannot tell, since a leader sends none beyond
 * the learner's log. So the learner notes the index in each of the leader's health reports, and
 * when it has synced that index, it has all that was committed before it asked.
 */
import type { LogIndex, MemberId } from '../../../base/ids.ts';

/** Beyond this, reports are skipped, which can only overstate the lag. */
const SAMPLES_MAX = 1024;

export interface LeaderSample {
  readonly index: LogIndex;
  readonly atMs: number;
}

export class LearnerLag {
  /** The monotonic time as of which the learner has all writes; at first, that of its start. */
  currentAtMs: number;
  #samples: LeaderSample[] = [];
  #leader: MemberId = 0n;

  constructor(nowMs: number) {
    this.currentAtMs = nowMs;
  }

  /** `keptIndex` is both committed and synced here. */
  tick(leader: MemberId, sample: LeaderSample | undefined, keptIndex: LogIndex): void {
    // A new leader may have replaced entries that the previous one had reported.
    if (leader !== this.#leader) this.#samples = [];
    this.#leader = leader;
    if (sample !== undefined && this.#samples.length < SAMPLES_MAX) this.#samples.push(sample);
    const reached = this.#samples.findLastIndex(({ index }) => index <= keptIndex);
    this.currentAtMs = this.#samples.splice(0, reached + 1).at(-1)?.atMs ?? this.currentAtMs;
  }
}
