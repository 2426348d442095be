import { assert, unreachable } from '../../base/assert.ts';
import type { Revision } from '../../base/ids.ts';
import { CatchUpQueue } from './catch-up-queue.ts';
import type { StreamPort, Watcher } from './watcher.ts';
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
  /** Watchers in state `queued`. */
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

  /** Adds an ungrouped watcher to the group that fits its `next` and its stream's backpressure. */
  regroup(watcher: Watcher): void {
    if (watcher.next > this.revision) {
      watcher.state = 'synced';
      this.synced.add(watcher);
      this.#joined?.add(watcher);
    } else if (watcher.stream.isFull) {
      watcher.state = 'lagging';
      watcher.stream.lagging.add(watcher);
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

  /** Dequeues the watchers of the next pass, in state `reading`. The pass must regroup them. */
  takeForReading(): Watcher[] {
    const taken = this.queue.take();
    for (const watcher of taken) watcher.state = 'reading';
    return taken;
  }

  /** Regroups the lagging watchers of a stream that has drained. */
  resume(stream: StreamPort): void {
    const lagging = [...stream.lagging];
    stream.lagging.clear();
    for (const watcher of lagging) this.regroup(watcher);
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
        this.queue.remove(watcher);
        break;
      case 'lagging':
        watcher.stream.lagging.delete(watcher);
        break;
      case 'reading':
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
    this.queue.checkInvariants();
    const counts = { synced: 0, queued: 0, reading: 0, lagging: 0, compacted: 0, closed: 0 };
    for (const watcher of watchers) {
      const { state, stream } = watcher;
      counts[state]++;
      assert(stream.lagging.has(watcher) === (state === 'lagging'), 'watch: lagging set is off');
      assert(state !== 'lagging' || stream.isFull, 'watch: lagging behind a stream with room');
      const behind = state === 'queued' || state === 'lagging';
      assert(!behind || watcher.next <= this.revision, 'watch: behind, yet nothing to read');
    }
    assert(counts.synced === this.synced.size, 'watch: synced index is off');
    assert(counts.queued === this.queue.size, 'watch: queue is off');
    assert(counts.closed === 0, 'watch: a stream keeps a closed watcher');
  }
}
