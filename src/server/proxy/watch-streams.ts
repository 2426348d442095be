/** The proxy's Watch streams to the cluster, and which watchers share one. */
import type { Scheduler, Timer } from '../../base/ports/scheduler.ts';
import { findObstacle } from './resumption-check.ts';
import type { Metadata } from './upstream.ts';
import type { UpstreamWatcher } from './upstream-watcher.ts';
import { type StreamUse, WatchStream, type WatchStreamPorts } from './watch-stream.ts';

/**
 * Streams request progress this often, in round-robin order if there are too many. A quiet watcher
 * can then resume at a recent revision, although its last event has been compacted.
 */
const REFRESH = { intervalMs: 1000, streamsMax: 100 } as const;
/** A token's watchers read history on a stream each. Beyond this number they share the newest. */
export const HISTORY_STREAMS_MAX = 32;
/** Beyond this number of a token's live streams, one that has caught up is merged into another. */
export const LIVE_STREAMS_MAX = 8;

export interface WatchStreamsPorts extends Pick<WatchStreamPorts, 'upstream' | 'clock'> {
  readonly scheduler: Pick<Scheduler, 'after' | 'every'>;
}

export class WatchStreams {
  readonly #ports: WatchStreamsPorts;
  readonly #byCredentials = new Map<string, Set<WatchStream>>();
  /** All streams, the one that was refreshed longest ago first. */
  readonly #all = new Set<WatchStream>();
  readonly #byWatcher = new Map<UpstreamWatcher, WatchStream>();
  #timer: Timer | undefined = undefined;

  constructor(ports: WatchStreamsPorts) {
    this.#ports = ports;
  }

  streamOf(watcher: UpstreamWatcher): WatchStream | undefined {
    return this.#byWatcher.get(watcher);
  }

  /** Opens the watcher, or opens it again, with the credentials in `metadata`. */
  add(watcher: UpstreamWatcher, metadata: Metadata, use: StreamUse): void {
    const { hasleader: _, ...credentials } = metadata;
    this.remove(watcher);
    const shared = this.#accepting(credentials, use)[
      use === 'history' ? HISTORY_STREAMS_MAX - 1 : 0
    ];
    this.#move([watcher], shared ?? this.#open(credentials, use));
  }

  remove(watcher: UpstreamWatcher): void {
    this.#byWatcher.get(watcher)?.remove(watcher);
    this.#byWatcher.delete(watcher);
  }

  #move(watchers: readonly UpstreamWatcher[], stream: WatchStream): void {
    for (const watcher of watchers) {
      this.remove(watcher);
      this.#byWatcher.set(watcher, stream);
      stream.add(watcher);
    }
  }

  /** Oldest first. */
  #accepting(credentials: Metadata, use: StreamUse): WatchStream[] {
    const streams = this.#byCredentials.get(JSON.stringify(credentials)) ?? [];
    return [...streams].filter((stream) => stream.use === use && stream.acceptsWatchers);
  }

  /** The caller must add a watcher to the stream. */
  #open(credentials: Metadata, use: StreamUse): WatchStream {
    const id = JSON.stringify(credentials);
    const streams = this.#byCredentials.get(id) ?? new Set();
    const onEmpty = (empty: WatchStream): void => {
      streams.delete(empty);
      this.#all.delete(empty);
      if (streams.size === 0) this.#byCredentials.delete(id);
      if (this.#all.size === 0) this.#timer?.cancel();
    };
    const stream = new WatchStream(credentials, use, {
      ...this.#ports,
      onEmpty,
      split: (watchers, newUse) => this.#move(watchers, this.#open(credentials, newUse)),
    });
    this.#byCredentials.set(id, streams.add(stream));
    if (this.#all.add(stream).size === 1)
      this.#timer = this.#ports.scheduler.every(REFRESH.intervalMs, () => this.#refresh());
    return stream;
  }

  #refresh(): void {
    for (const stream of [...this.#all].slice(0, REFRESH.streamsMax)) {
      this.#all.delete(stream);
      this.#all.add(stream);
      stream.requestProgress();
      if (stream.use === 'history' && [...stream.watchers].every(({ hasCaughtUp }) => hasCaughtUp))
        void this.#makeLive(stream);
    }
  }

  /** A merge is optional, so it relies only on the events that the owners have received. */
  async #makeLive(stream: WatchStream): Promise<void> {
    const { credentials } = stream;
    stream.use = 'live';
    if (this.#accepting(credentials, 'live').length <= LIVE_STREAMS_MAX) return;
    const watchers = [...stream.watchers];
    const positions = watchers.map(({ owner }) => ({
      owner,
      next: owner.next,
      isEstablished: true,
    }));
    const obstacle = await findObstacle(this.#ports.upstream, positions, credentials);
    const [target = stream] = this.#accepting(credentials, 'live');
    if (obstacle !== undefined || target === stream || !stream.acceptsWatchers) return;
    const remaining = watchers.filter((watcher) => stream.watchers.has(watcher));
    for (const watcher of remaining) watcher.distrustProgress();
    this.#move(remaining, target);
  }
}
