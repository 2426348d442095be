/** Per-peer traffic counters. `metrics-page/peer-series.ts` exports them as `etcd_network_*`. */
import { exponentialBounds, Histogram } from '../../base/histogram.ts';
import type { MemberId } from '../../base/ids.ts';
import { hexId } from '../../member/cluster/member.ts';

const ROUND_TRIP_BOUNDS = exponentialBounds(0.0001, 2, 16);
const SNAPSHOT_BOUNDS = exponentialBounds(0.1, 2, 10);

/** The counters for `etcd_network_snapshot_send_…` or `etcd_network_snapshot_receive_…`. */
export class SnapshotCounters {
  done = 0;
  failed = 0;
  inFlight = 0;
  readonly seconds = new Histogram(SNAPSHOT_BOUNDS);
}

/** Statistics of a peer's probe round-trip times, for `/v2/stats/leader`. */
export class LatencyStats {
  count = 0;
  lastMs = 0;
  minMs = 0;
  maxMs = 0;
  #sumMs = 0;
  #sumOfSquares = 0;

  observe(ms: number): void {
    this.minMs = this.count === 0 ? ms : Math.min(this.minMs, ms);
    this.maxMs = Math.max(this.maxMs, ms);
    this.lastMs = ms;
    this.#sumMs += ms;
    this.#sumOfSquares += ms * ms;
    this.count++;
  }

  get averageMs(): number {
    return this.count === 0 ? 0 : this.#sumMs / this.count;
  }

  get deviationMs(): number {
    if (this.count === 0) return 0;
    return Math.sqrt(Math.max(0, this.#sumOfSquares / this.count - this.averageMs ** 2));
  }
}

export class PeerCounters {
  /** `etcd_network_peer_sent_bytes_total`. The next three map to metrics in the same way. */
  sentBytes = 0;
  sentFailures = 0;
  receivedBytes = 0;
  receivedFailures = 0;
  /** `etcd_network_active_peers`. */
  isActive = false;
  /** `etcd_network_disconnected_peers_total`. */
  disconnected = 0;
  /** `etcd_network_peer_round_trip_time_seconds`. */
  readonly roundTripSeconds = new Histogram(ROUND_TRIP_BOUNDS);
  readonly latency = new LatencyStats();
  readonly snapshotsSent = new SnapshotCounters();
  readonly snapshotsReceived = new SnapshotCounters();
}

/** The counters of all peers, by metric label (hex ID). As in etcd, they outlive a removal. */
export class PeerMeters {
  /** MsgApp messages sent to and received from all peers. */
  appendsSent = 0;
  appendsReceived = 0;
  readonly #byLabel = new Map<string, PeerCounters>();

  /** The counters of a member. They are never freed, so `id` must not come from untrusted input. */
  of(id: MemberId): PeerCounters {
    return this.#counters(hexId(id));
  }

  /** The counters for snapshots whose sender is unknown. */
  get unknownSender(): PeerCounters {
    return this.#counters('UNKNOWN_SNAPSHOT_SENDER');
  }

  /** The number of snapshots that are being received, from all senders. */
  get snapshotsReceiving(): number {
    let inFlight = 0;
    for (const counters of this.#byLabel.values()) inFlight += counters.snapshotsReceived.inFlight;
    return inFlight;
  }

  get all(): ReadonlyMap<string, PeerCounters> {
    return this.#byLabel;
  }

  #counters(label: string): PeerCounters {
    return this.#byLabel.getOrInsertComputed(label, () => new PeerCounters());
  }
}
