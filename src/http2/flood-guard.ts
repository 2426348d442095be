/**
 * Bounds frames that cause work and serve nobody. Each kind has a token bucket, which time refills, and
 * so does every response: a client may follow one with a reset, window updates or a ping. A peer that
 * empties a bucket loses its connection with ENHANCE_YOUR_CALM.
 */
import { assert } from '../base/assert.ts';
import type { Clock } from '../base/ports/clock.ts';
import { Http2Error } from './http2-error.ts';
import { STREAMS_MAX } from './shared.ts';

export interface FloodLimit {
  /** Frames that are taken at once. */
  readonly burstMax: number;
  /** Frames that are taken every second, on average. */
  readonly perSecond: number;
}

export type FloodKind =
  /** Streams that the peer resets: a client may cancel all its watches at once. */
  | 'resets'
  /** Requests refused, malformed or cut off. */
  | 'badRequests'
  /** Frames that change nothing: PRIORITY, unknown types, frames of closed streams. */
  | 'ignored'
  /** WINDOW_UPDATE: some clients send two for every answer that they read. */
  | 'windowUpdates'
  /**
   * PING: Go's clients measure the network with them, one for the DATA that has come, as it comes.
   */
  | 'pings'
  /** SETTINGS: one that changes the windows of many streams counts for many. */
  | 'settings'
  /** DATA frames without a byte of body that do not end their stream. */
  | 'emptyData';

/** A client may cancel all its streams at once, or have frames in flight when the server ends all. */
export const FLOOD_LIMITS: Readonly<Record<FloodKind, FloodLimit>> = {
  resets: { burstMax: STREAMS_MAX, perSecond: 2000 },
  badRequests: { burstMax: 20_000, perSecond: 2000 },
  ignored: { burstMax: STREAMS_MAX, perSecond: 2000 },
  windowUpdates: { burstMax: 200_000, perSecond: 100_000 },
  pings: { burstMax: 1000, perSecond: 100 },
  settings: { burstMax: 1000, perSecond: 10 },
  emptyData: { burstMax: 1000, perSecond: 100 },
};

/** Bytes of responses that allow one more PING and two WINDOW_UPDATEs. */
const BYTES_PER_ACKNOWLEDGEMENT = 4096;

interface Bucket {
  readonly limit: FloodLimit;
  tokens: number;
  filledAtMs: number;
}

export class FloodGuard {
  readonly #clock: Clock;
  readonly #buckets: Partial<Record<FloodKind, Bucket>> = {};

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /**
   * Counts one frame, or one that costs as much as `times`; throws Http2Error ENHANCE_YOUR_CALM.
   */
  count(kind: FloodKind, times = 1): void {
    const bucket = this.#buckets[kind] ?? this.#open(kind);
    // The clock is asked only when the burst is used up.
    if (bucket.tokens < times) this.#refill(bucket);
    if (bucket.tokens < times) throw new Http2Error('ENHANCE_YOUR_CALM', `too many: ${kind}`);
    bucket.tokens -= times;
  }

  /** To be called after a write of `bytes` of responses, with `blocks` header blocks among them. */
  served(bytes: number, blocks: number): void {
    const acknowledgements = 1 + Math.floor(bytes / BYTES_PER_ACKNOWLEDGEMENT);
    this.#allow('pings', acknowledgements);
    this.#allow('windowUpdates', 2 * (acknowledgements + blocks));
    this.#allow('resets', blocks);
    this.#allow('ignored', blocks);
  }

  #allow(kind: FloodKind, times: number): void {
    const bucket = this.#buckets[kind];
    if (bucket !== undefined)
      bucket.tokens = Math.min(bucket.limit.burstMax, bucket.tokens + times);
  }

  checkInvariants(): void {
    for (const { tokens, limit } of Object.values(this.#buckets)) {
      assert(tokens >= 0 && tokens <= limit.burstMax, 'flood guard: a bucket beyond its bounds');
    }
  }

  #open(kind: FloodKind): Bucket {
    const limit = FLOOD_LIMITS[kind];
    const bucket = { limit, tokens: limit.burstMax, filledAtMs: this.#clock.monotonicMs() };
    this.#buckets[kind] = bucket;
    return bucket;
  }

  #refill(bucket: Bucket): void {
    const nowMs = this.#clock.monotonicMs();
    const earned = ((nowMs - bucket.filledAtMs) * bucket.limit.perSecond) / 1000;
    bucket.tokens = Math.min(bucket.limit.burstMax, bucket.tokens + earned);
    bucket.filledAtMs = nowMs;
  }
}
