/** The parts that all connections of a server share. */
import type { Clock } from '../base/ports/clock.ts';
import type { Scheduler } from '../base/ports/scheduler.ts';
import type { KeepaliveOptions } from './keepalive.ts';
import { MemoryBudget } from './memory-budget.ts';
import { OutputSlab } from './output-slab.ts';
import { HEADER_LIST_BYTES_MAX, Setting, STREAMS_MAX, settingsPayload } from './settings.ts';
import { TurnFlusher } from './turn-flusher.ts';

export interface Http2Options extends KeepaliveOptions {
  /** Per-connection limit; further streams are reset with REFUSED_STREAM. */
  readonly maxConcurrentStreams: number;
  /** Minimum ping interval for a client with open streams; see PingPolicy. */
  readonly pingMinIntervalMs: number;
}

export interface Http2Ports {
  readonly clock: Clock;
  readonly scheduler: Pick<Scheduler, 'defer'>;
  /** Receives an exception that has destroyed its connection. The other connections go on. */
  readonly onError: (error: unknown) => void;
}

export class Http2Shared {
  readonly options: Http2Options;
  readonly clock: Clock;
  readonly scheduler: Pick<Scheduler, 'defer'>;
  readonly onError: Http2Ports['onError'];
  readonly flusher: TurnFlusher;
  readonly held: MemoryBudget;
  readonly slab: OutputSlab = new OutputSlab();
  readonly streamsMax: number;
  /** Payload of our SETTINGS. */
  readonly settings: Uint8Array;
  /** The connections whose input is deferred to the next turn. */
  deferredReads = 0;

  constructor(options: Http2Options, ports: Http2Ports, held: MemoryBudget = new MemoryBudget()) {
    this.held = held;
    this.options = options;
    this.clock = ports.clock;
    this.scheduler = ports.scheduler;
    this.onError = ports.onError;
    this.flusher = new TurnFlusher(ports.scheduler);
    this.streamsMax = Math.min(options.maxConcurrentStreams, STREAMS_MAX);
    this.settings = settingsPayload([
      [Setting.MAX_CONCURRENT_STREAMS, this.streamsMax],
      [Setting.MAX_HEADER_LIST_SIZE, HEADER_LIST_BYTES_MAX],
    ]);
  }
}
