/**
 * Rate-limits frames that cost work without producing a response. Each kind has a token bucket.
 * Buckets refill over time, and also with each response, which a client may follow with a reset,
 * window updates or a ping. An empty bucket closes the connection with ENHANCE_YOUR_CALM.
 */
import { assert } from '../base/assert.ts';
import type { Clock } from '../base/ports/clock.ts';
import { Http2Error } from './http2-error.ts';
import { STREAMS_MAX } from './settings.ts';

export interface FloodLimit {
  /** Capacity of the token bucket, in frames. */
  readonly burstMax: number;
  /** Refill rate, in frames per second. */
  readonly perSecond: number;
}

export type FloodKind =
  /** Streams that the peer resets: a client may cancel all its watches at once. */
  | 'resets'
  /** Requests that are rejected, malformed, or reset with a stream error. */
  | 'badRequests'
  /** Frames that change nothing: PRIORITY, unknown types, frames of closed streams. */
  | 'ignored'
  /** WINDOW_UPDATE: some clients send two for every response. */
  | 'windowUpdates'
  /** PING: grpc-go sends one when DATA arrives, to estimate the bandwidth-delay product. */
  | 'pings'
  /** SETTINGS: a frame costs extra tokens if it resizes the windows of many streams. */
  | 'settings'
  /** Empty DATA frames without END_STREAM. */
  | 'emptyData';

/**
 * Sized for a client that cancels all its streams at once, or that has frames in flight when the
 * server closes them all.
 */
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

  /** Consumes `times` tokens. Throws Http2Error ENHANCE_YOUR_CALM if there are too few. */
  count(kind: FloodKind, times = 1): void {
    const bucket = this.#buckets[kind] ?? this.#open(kind);
    // Refill lazily, to avoid a clock read per frame.
    if (bucket.tokens < times) this.#refill(bucket);
    if (bucket.tokens < times) throw new Http2Error('ENHANCE_YOUR_CALM', `too many: ${kind}`);
    bucket.tokens -= times;
  }

  /** Grants tokens for `bytes` of written responses, which included `blocks` header blocks. */
  onResponsesSent(bytes: number, blocks: number): void {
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
      assert(
        tokens >= 0 && tokens <= limit.burstMax,
        'flood guard: tokens must be between 0 and burstMax',
      );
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
