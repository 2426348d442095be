/** The proxy's Watch streams to the cluster: usually one for each auth token. */
import type { Scheduler, Timer } from '../../base/ports/scheduler.ts';
import type { Metadata } from './upstream.ts';
import { WatchStream, type WatchStreamPorts } from './watch-stream.ts';

/**
 * Streams request progress this often, in round-robin order if there are too many. A quiet watcher
 * can then resume at a recent revision, although its last event has been compacted.
 */
const REFRESH = { intervalMs: 1000, streamsMax: 100 } as const;

export interface WatchStreamsPorts extends Pick<WatchStreamPorts, 'upstream' | 'clock'> {
  readonly scheduler: Pick<Scheduler, 'after' | 'every'>;
}

export class WatchStreams {
  readonly #ports: WatchStreamsPorts;
  readonly #byCredentials = new Map<string, Set<WatchStream>>();
  /** All streams, the one that was refreshed longest ago first. */
  readonly #all = new Set<WatchStream>();
  #timer: Timer | undefined = undefined;

  constructor(ports: WatchStreamsPorts) {
    this.#ports = ports;
  }

  /** A stream with the credentials in `metadata`. The caller must add a watcher to it. */
  streamFor(metadata: Metadata, { isExclusive }: { readonly isExclusive: boolean }): WatchStream {
    const { hasleader: _, ...credentials } = metadata;
    const id = JSON.stringify(credentials);
    const streams = this.#byCredentials.get(id) ?? new Set();
    if (!isExclusive) for (const stream of streams) if (stream.acceptsWatchers) return stream;
    const onEmpty = (empty: WatchStream): void => {
      streams.delete(empty);
      this.#all.delete(empty);
      if (streams.size === 0) this.#byCredentials.delete(id);
      if (this.#all.size === 0) this.#timer?.cancel();
    };
    const stream = new WatchStream(credentials, { ...this.#ports, onEmpty });
    stream.isExclusive = isExclusive;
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
    }
  }
}
