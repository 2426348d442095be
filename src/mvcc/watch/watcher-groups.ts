import { assert, unreachable } from '../../base/assert.ts';
import type { Revision } from '../../base/ids.ts';
import { CatchUpQueue } from './catch-up-queue.ts';
import type { Outlet, Watcher } from './watcher.ts';
import { WatcherIndex } from './watcher-index.ts';

/** Hears of the rounds in which watchers get events, such as those of one commit. */
export interface DeliveryObserver {
  began(): void;
  /** The counts of a round: responses with events, and the events in them. */
  ended(responses: number, events: number): void;
}

/** The one place where watchers change state; see {@link WatcherState}. */
export class WatcherGroups {
  /** Watchers in state `synced`. */
  readonly synced: WatcherIndex = new WatcherIndex();
  /** Watchers in state `queued`. */
  readonly queue: CatchUpQueue = new CatchUpQueue();
  /** Newest revision that the synced watchers have got, or passed over. */
  revision: Revision = 0;
  /** Events delivered to watchers, over all streams there have been. */
  eventsSent = 0;
  /** Responses with those events. */
  responsesSent = 0;
  readonly #observer: DeliveryObserver | undefined;
  /** The watchers that became synced since {@link trackJoins}. */
  #joined: Set<Watcher> | undefined;

  constructor(observer?: DeliveryObserver) {
    this.#observer = observer;
  }

  /** Runs a round of deliveries. */
  round(deliver: () => void): void {
    const { responsesSent, eventsSent } = this;
    this.#observer?.began();
    deliver();
    this.#observer?.ended(this.responsesSent - responsesSent, this.eventsSent - eventsSent);
  }

  /** Puts a watcher that is in no group into the one that fits its `next` and its stream. */
  place(watcher: Watcher): void {
    if (watcher.next > this.revision) {
      watcher.state = 'synced';
      this.synced.add(watcher);
      this.#joined?.add(watcher);
    } else if (watcher.outlet.isFull) {
      watcher.state = 'lagging';
      watcher.outlet.lagging.add(watcher);
    } else {
      watcher.state = 'queued';
      this.queue.add(watcher);
    }
  }

  /** Regroups a synced watcher that could not be given the events of `revision`. */
  fallBehind(watcher: Watcher, revision: Revision): void {
    this.synced.remove(watcher);
    watcher.next = revision;
    this.place(watcher);
  }

  /** To be called when a write is suspended: watchers that join now lack its earlier events. */
  trackJoins(): void {
    this.#joined ??= new Set();
  }

  /** To be called when that write has become `revision`: those watchers read it from the history. */
  requeueJoined(): void {
    const joined = this.#joined ?? [];
    this.#joined = undefined;
    for (const watcher of joined) {
      const isDue = watcher.state === 'synced' && watcher.next <= this.revision;
      if (isDue) this.fallBehind(watcher, this.revision);
    }
  }

  /** The watchers of the next pass, in state `reading`: to be placed again when it ends. */
  takeForReading(): Watcher[] {
    const taken = this.queue.take();
    for (const watcher of taken) watcher.state = 'reading';
    return taken;
  }

  /** Regroups the watchers of a stream that has room again. */
  resume(outlet: Outlet): void {
    const lagging = [...outlet.lagging];
    outlet.lagging.clear();
    for (const watcher of lagging) this.place(watcher);
  }

  /** Follows the store, which jumped to `revision`: the synced watchers have to be read for. */
  jump(revision: Revision, watchers: Iterable<Watcher>): void {
    const former = this.revision;
    this.revision = revision;
    for (const watcher of watchers) {
      if (watcher.state !== 'synced') continue;
      this.synced.remove(watcher);
      watcher.next = Math.max(watcher.next, former + 1);
      this.place(watcher);
    }
  }

  /** Takes the watcher out of its group, for good. */
  retire(watcher: Watcher, state: 'compacted' | 'closed'): void {
    switch (watcher.state) {
      case 'synced':
        this.synced.remove(watcher);
        break;
      case 'queued':
        this.queue.remove(watcher);
        break;
      case 'lagging':
        watcher.outlet.lagging.delete(watcher);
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
      const { state, outlet } = watcher;
      counts[state]++;
      assert(outlet.lagging.has(watcher) === (state === 'lagging'), 'watch: lagging set is off');
      assert(state !== 'lagging' || outlet.isFull, 'watch: lagging behind a stream with room');
      const behind = state === 'queued' || state === 'lagging';
      assert(!behind || watcher.next <= this.revision, 'watch: behind, yet nothing to read');
    }
    assert(counts.synced === this.synced.size, 'watch: synced index is off');
    assert(counts.queued === this.queue.size, 'watch: queue is off');
    assert(counts.closed === 0, 'watch: a stream keeps a closed watcher');
  }
}
