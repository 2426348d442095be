import { assert, unreachable } from '../../base/assert.ts';
import type { Revision } from '../../base/ids.ts';
import { CatchUpQueue, type PassPlan } from './catch-up-queue.ts';
import type { Watcher } from './watcher.ts';
import { WatcherIndex } from './watcher-index.ts';

/** Observes each delivery of events: that of a commit, a coalesced batch or a catch-up pass. */
export interface DeliveryObserver {
  began(): void;
  /** Reports the number of responses with events, and the number of events in them. */
  ended(responses: number, events: number): void;
}

/** The one place where watchers change state; see {@link WatcherState}. */
export class WatcherGroups {
  /** Watchers in state `synced`. */
  readonly synced: WatcherIndex = new WatcherIndex();
  /** Watchers in state `queued` or `reading`. */
  readonly queue: CatchUpQueue = new CatchUpQueue();
  /** The latest revision that has been dispatched to the synced watchers. */
  revision: Revision = 0;
  /** Total number of events delivered to watchers, including on closed streams. */
  eventsSent = 0;
  /** Total number of responses that carried those events. */
  responsesSent = 0;
  readonly #observer: DeliveryObserver | undefined;
  /** The watchers that became synced since {@link trackJoins}. */
  #joined: Set<Watcher> | undefined;

  constructor(observer?: DeliveryObserver) {
    this.#observer = observer;
  }

  /** Runs `deliver`, and reports what it sent to the observer. */
  observeDelivery(deliver: () => void): void {
    const { responsesSent, eventsSent } = this;
    this.#observer?.began();
    deliver();
    this.#observer?.ended(this.responsesSent - responsesSent, this.eventsSent - eventsSent);
  }

  /** Adds an ungrouped watcher to the group that fits its `next`. */
  regroup(watcher: Watcher): void {
    if (watcher.next > this.revision) {
      watcher.state = 'synced';
      this.synced.add(watcher);
      this.#joined?.add(watcher);
    } else {
      watcher.state = 'queued';
      this.queue.add(watcher);
    }
  }

  /** Makes a synced watcher unsynced, because the events of `revision` could not be sent to it. */
  markUnsynced(watcher: Watcher, revision: Revision): void {
    this.synced.remove(watcher);
    watcher.next = revision;
    this.regroup(watcher);
  }

  /** To be called when a write is suspended: watchers that join now lack its earlier events. */
  trackJoins(): void {
    this.#joined ??= new Set();
  }

  /**
   * Called when that write commits as `revision`. The watchers that joined read it from history.
   */
  requeueJoined(): void {
    const joined = this.#joined ?? [];
    this.#joined = undefined;
    for (const watcher of joined) {
      const needsRevision = watcher.state === 'synced' && watcher.next <= this.revision;
      if (needsRevision) this.markUnsynced(watcher, this.revision);
    }
  }

  /** Plans the next pass, which must call {@link stopReading} for each reader that it does not retire. */
  startReading(compactRevision: Revision): PassPlan {
    const plan = this.queue.plan(compactRevision);
    for (const reader of plan.readers) reader.state = 'reading';
    return plan;
  }

  /** Takes a reader back from its pass, which has sent it all events before revision `end`. */
  stopReading(reader: Watcher, end: Revision = reader.next): void {
    // A response that is too large for gRPC closes its stream while it is sent.
    if (reader.state !== 'reading') return;
    reader.next = Math.max(reader.next, end);
    reader.state = 'queued';
    if (reader.next <= this.revision) return;
    this.queue.remove(reader);
    this.regroup(reader);
  }

  /** Takes an unsynced watcher out of the queue, so that neither passes nor writes spend time on it. */
  pause(reader: Watcher): void {
    this.queue.remove(reader);
    reader.state = 'paused';
    reader.stream.paused.add(reader);
    reader.stream.pace?.paused();
  }

  resume(watcher: Watcher): void {
    watcher.stream.paused.delete(watcher);
    this.regroup(watcher);
  }

  /** Advances to the `revision` of a new store. Synced watchers must catch up on the gap. */
  advanceTo(revision: Revision, watchers: Iterable<Watcher>): void {
    const previous = this.revision;
    this.revision = revision;
    for (const watcher of watchers) {
      if (watcher.state !== 'synced') continue;
      this.synced.remove(watcher);
      watcher.next = Math.max(watcher.next, previous + 1);
      this.regroup(watcher);
    }
  }

  /** Removes the watcher from its group permanently. */
  retire(watcher: Watcher, state: 'compacted' | 'closed'): void {
    switch (watcher.state) {
      case 'synced':
        this.synced.remove(watcher);
        break;
      case 'queued':
      case 'reading':
        this.queue.remove(watcher);
        break;
      case 'paused':
        watcher.stream.paused.delete(watcher);
        break;
      case 'compacted':
      case 'closed':
        break;
      default:
        unreachable(watcher.state);
    }
    watcher.state = state;
  }

  /** `watchers` are those of all open streams. */
  checkInvariants(watchers: Iterable<Watcher>): void {
    this.synced.checkInvariants();
    const counts = { synced: 0, queued: 0, reading: 0, paused: 0, compacted: 0, closed: 0 };
    for (const watcher of watchers) {
      const { state, stream } = watcher;
      counts[state]++;
      const behind = state === 'queued' || state === 'reading';
      assert(
        stream.unsynced.has(watcher) === behind,
        "watch: the unsynced set must match the watchers' states",
      );
      assert(
        stream.paused.has(watcher) === (state === 'paused'),
        "watch: the paused set must match the watchers' states",
      );
      assert(
        !behind || watcher.next <= this.revision,
        'watch: an unsynced watcher must have revisions to read',
      );
    }
    assert(
      counts.synced === this.synced.size,
      "watch: the synced index must match the watchers' states",
    );
    assert(
      counts.queued + counts.reading === this.queue.index.size,
      "watch: the catch-up queue must match the watchers' states",
    );
    assert(counts.closed === 0, 'watch: a closed watcher must be removed from its stream');
  }
}
