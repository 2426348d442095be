/**
 * The leader's view of one follower's log (Raft §5.3: matchIndex and nextIndex), and its flow
 * control state, like etcd's `tracker.Progress`.
 *
 * - `probe`: the last matching index is unknown. At most one non-empty append is in flight.
 * - `replicate`: appends are pipelined. `next` advances optimistically, up to the in-flight window.
 * - `snapshot`: the follower needs compacted entries. No append is sent until the pending snapshot
 *   has been delivered or has failed.
 */
import { assert } from '../base/assert.ts';
import type { LogIndex } from '../base/ids.ts';
import { type InflightLimits, InflightWindow } from './inflight-window.ts';

export type ProgressState = 'probe' | 'replicate' | 'snapshot';

export class Progress {
  /** Whether the follower has responded since the last CheckQuorum (etcd's RecentActive). */
  isActive = false;
  #state: ProgressState = 'probe';
  #match: LogIndex;
  #next: LogIndex;
  /**
   * Like etcd's MsgAppFlowPaused. In `probe`: a non-empty append is in flight. In `replicate`: the
   * window is full. A response from the follower clears it.
   */
  #isFlowPaused = false;
  /**
   * In `probe`: entries were sent, so repeated probes are empty. A follower with a slow link or a
   * hung disk responds to heartbeats, and would otherwise get the entries again for each.
   */
  #hasProbed = false;
  readonly #window: InflightWindow;
  /** In `snapshot`: index of the last entry that the snapshot covers. */
  #snapshotIndex: LogIndex = 0;
  /** The highest commit index sent to the follower. Lowered when appends may have been lost. */
  #sentCommit: LogIndex = 0;
  /** In `replicate`: the index of the latest receipt, or 0. */
  #receivedIndex: LogIndex = 0;

  /**
   * `next` starts as a guess: the leader assumes that the follower's log ends where its own does.
   */
  constructor({ match, next }: { match: LogIndex; next: LogIndex }, limits: InflightLimits) {
    this.#match = match;
    this.#next = next;
    this.#window = new InflightWindow(limits);
    this.checkInvariants();
  }

  get state(): ProgressState {
    return this.#state;
  }

  /** Highest index known to be persisted on the follower and to match the leader's log. */
  get match(): LogIndex {
    return this.#match;
  }

  /** Index of the next entry to send. */
  get next(): LogIndex {
    return this.#next;
  }

  /** Index of the in-flight snapshot; Infinity if there is none. */
  get pendingSnapshotIndex(): LogIndex {
    return this.#state === 'snapshot' ? this.#snapshotIndex : Infinity;
  }

  /** Whether no append may be sent now, not even an empty one. */
  get isPaused(): boolean {
    return this.#state === 'snapshot' || this.#isFlowPaused;
  }

  /** Whether an append may hold entries. */
  get canSendEntries(): boolean {
    return !this.#hasProbed && !this.#window.isFull;
  }

  /** Records an append of `count` entries starting at `next`, with a total size of `bytes`. */
  sentEntries(count: number, bytes: number): void {
    assert(!this.isPaused, 'replication to the member must not be paused');
    if (this.#state === 'probe') {
      this.#hasProbed ||= count > 0;
      this.#isFlowPaused = this.#hasProbed;
      return;
    }
    if (count > 0) {
      this.#next += count;
      this.#window.add(this.#next - 1, bytes);
    }
    this.#isFlowPaused = this.#window.isFull;
  }

  /** Records the commit index that was sent to the follower. */
  sentCommit(commit: LogIndex): void {
    this.#sentCommit = commit;
  }

  /** Whether sending `commit` would let the follower commit more entries. */
  canBumpCommit(commit: LogIndex): boolean {
    return commit > this.#sentCommit && this.#sentCommit < this.#next - 1;
  }

  /** Handles an acknowledgement of the log up to `index`. Returns false if it changes nothing. */
  maybeUpdate(index: LogIndex): boolean {
    // A successful probe ends the probe state, even if it does not advance `match`.
    const isUpdate = index > this.#match || (index === this.#match && this.#state === 'probe');
    if (!isUpdate) return false;
    this.#match = index;
    this.#next = Math.max(this.#next, index + 1);
    if (this.#state === 'probe') {
      this.#resetState('replicate', index + 1);
    } else if (this.#state === 'replicate') {
      this.#window.freeTo(index);
      this.#isFlowPaused = false;
    }
    return true;
  }

  /**
   * Handles a receipt: the follower has the log up to `index`, but has not synced it. That ends
   * probing and makes room for more appends, whose total size stays bounded. `match` is unchanged.
   */
  received(index: LogIndex): void {
    if (this.#state === 'probe') {
      this.#resetState('replicate', Math.max(index, this.#match) + 1);
    } else if (this.#state === 'replicate') {
      this.#window.mergeTo(index);
      this.#isFlowPaused = this.#window.isFull;
    }
    if (this.#state === 'replicate') this.#receivedIndex = Math.min(index, this.#next - 1);
  }

  /**
   * Handles the rejection of an append whose previous index was `rejected`. `hint` is the highest
   * index at which the logs can still match. Returns false if the rejection is stale.
   */
  maybeDecrTo(rejected: LogIndex, hint: LogIndex): boolean {
    switch (this.#state) {
      case 'replicate':
        if (rejected <= this.#match) return false;
        this.#becomeProbe();
        return true;
      case 'probe':
        // A follower of another history can reject what it has acknowledged. The same probe would
        // be rejected again at once, so it waits for the next heartbeat.
        if (rejected !== this.#next - 1 || rejected <= this.#match) return false;
        this.#resetState('probe', Math.max(Math.min(rejected, hint + 1), this.#match + 1));
        return true;
      case 'snapshot':
        return false;
    }
  }

  /**
   * Unpauses the follower after a heartbeat response, since its in-flight appends may have been
   * lost.
   */
  resume(): void {
    this.#isFlowPaused = false;
  }

  /**
   * Falls back to probing after a failed send, since other in-flight appends were probably lost
   * too.
   */
  reportUnreachable(): void {
    if (this.#state === 'replicate') this.#becomeProbe();
  }

  /** During a long hang of the follower's WAL, the entries after `match` may be compacted. */
  #becomeProbe(): void {
    this.#resetState('probe', Math.max(this.#match, this.#receivedIndex) + 1);
  }

  /** Records that a snapshot at `index` is in flight. */
  becomeSnapshot(index: LogIndex): void {
    assert(!this.isPaused, 'replication to the member must not be paused');
    assert(index > this.#match, "a snapshot must be newer than the member's match index");
    this.#resetState('snapshot', index + 1);
    this.#snapshotIndex = index;
    this.#sentCommit = index;
  }

  /**
   * Records that the snapshot was delivered or has failed. Either way, appends stay paused until
   * the follower responds: it may be busy installing the snapshot, or be unreachable.
   */
  reportSnapshot(isDelivered: boolean): void {
    if (this.#state !== 'snapshot') return;
    const reached = isDelivered ? Math.max(this.#match, this.#snapshotIndex) : this.#match;
    this.#resetState('probe', reached + 1);
    this.#isFlowPaused = true;
  }

  /**
   * Resumes replication if the follower has caught up far enough that it no longer needs the
   * pending snapshot.
   */
  abortSnapshot(): void {
    if (this.#state === 'snapshot') this.#resetState('replicate', this.#match + 1);
  }

  #resetState(state: ProgressState, next: LogIndex): void {
    this.#state = state;
    this.#next = next;
    this.#isFlowPaused = false;
    this.#hasProbed = false;
    this.#receivedIndex = 0;
    this.#window.clear();
    this.#sentCommit = Math.min(this.#sentCommit, next - 1);
    this.checkInvariants();
  }

  checkInvariants(): void {
    this.#window.checkInvariants();
    assert(this.#match >= 0, '0 <= match');
    assert(this.#match < this.#next, 'match < next');
    assert(
      this.#state === 'replicate' || this.#window.count === 0,
      'the window must be empty outside state replicate',
    );
  }
}
