/** The member's metrics that the core modules do not count themselves. */
import { exponentialBounds, Histogram } from '../../base/histogram.ts';
import type { Clock } from '../../base/ports/clock.ts';
import type { CompactedPart, CompactionObserver, FinishedCompaction } from '../../mvcc/index.ts';
import { ApplyMeters, type OnSlowApply, RangeMeters } from './apply-meters.ts';
import { DISK_BOUNDS_S } from './disk-meters.ts';
import { HealthMeters } from './health-meters.ts';
import { OperationMeters } from './operation-meters.ts';
import { RequestMeters } from './request-meters.ts';
import { WatchMeters } from './watch-meters.ts';

/** Buckets for the durations of hashes: 10 ms to 164 s. */
const HASH_BOUNDS_S = exponentialBounds(0.01, 2, 15);

export interface PromotionCounters {
  successes: number;
  /** Number of failures by the code of their error. */
  readonly failures: Map<string, number>;
}

export interface MeterOptions {
  readonly clock: Clock;
  /** Entries that take longer to apply are slow: they are counted, and `onSlowApply` is called. */
  readonly warningApplyDurationMs: number;
  readonly onSlowApply: OnSlowApply;
}

export class MemberMeters {
  readonly requests = new RequestMeters();
  readonly watches: WatchMeters;
  readonly applies: ApplyMeters;
  readonly ranges: RangeMeters;
  readonly compactions: CompactionMeters;
  readonly defragmentations: OperationMeters;
  /** Computing the hash of all replicated state. */
  readonly stateHashes: OperationMeters;
  /** Computing the hash of the keys at a revision. */
  readonly revisionHashes: OperationMeters;
  readonly health = new HealthMeters();
  /** Learner promotions that this member handled as leader. */
  readonly promotions: PromotionCounters = { successes: 0, failures: new Map() };
  /** Sending a snapshot to a client or another member. */
  readonly snapshots: OperationMeters;
  /** Receiving a snapshot of another member, until it is saved. */
  readonly receivedSnapshots: OperationMeters;
  readonly receivedSnapshotSyncs: OperationMeters;
  /** Whether a received snapshot is being installed. */
  isInstalling = false;
  /** Requests of this member that were not applied in time. */
  failedProposals = 0;
  /** Leases revoked because their TTL expired. */
  expiredLeases = 0;

  constructor({ clock, warningApplyDurationMs, onSlowApply }: MeterOptions) {
    this.watches = new WatchMeters(clock);
    this.applies = new ApplyMeters(warningApplyDurationMs, onSlowApply);
    this.ranges = new RangeMeters();
    this.compactions = new CompactionMeters(clock);
    this.defragmentations = new OperationMeters(exponentialBounds(0.1, 2, 13), clock);
    this.snapshots = new OperationMeters(exponentialBounds(0.01, 2, 17), clock);
    this.receivedSnapshots = new OperationMeters(exponentialBounds(0.1, 2, 10), clock);
    this.receivedSnapshotSyncs = new OperationMeters(DISK_BOUNDS_S, clock);
    this.stateHashes = new OperationMeters(HASH_BOUNDS_S, clock);
    this.revisionHashes = new OperationMeters(HASH_BOUNDS_S, clock);
  }
}

/** Measures the compactions of the store. */
export class CompactionMeters implements CompactionObserver {
  /** Rows removed by completed compactions. */
  removedRows = 0;
  /** Unix time in seconds at which the last compaction ended; 0 before the first. */
  lastEndS = 0;
  /** How long whole compactions take, pauses included; buckets from 0.1 s to 819 s. */
  readonly durationsMs = new Histogram(exponentialBounds(100, 2, 14));
  /** Durations of the compaction slices, each of which blocks the event loop. */
  readonly pausesMs: Readonly<Record<CompactedPart, Histogram>> = {
    index: new Histogram(exponentialBounds(0.5, 2, 14)),
    rows: new Histogram(exponentialBounds(1, 2, 13)),
  };
  readonly #clock: Clock;
  #startMs = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  began(): void {
    this.#startMs = this.#clock.monotonicMs();
  }

  slice(part: CompactedPart, work: () => void): void {
    const startMs = this.#clock.monotonicMs();
    work();
    this.pausesMs[part].observe(this.#clock.monotonicMs() - startMs);
  }

  ended({ removedRows }: FinishedCompaction): void {
    this.removedRows += removedRows;
    this.lastEndS = Math.floor(this.#clock.wallMs() / 1000);
    this.durationsMs.observe(this.#clock.monotonicMs() - this.#startMs);
  }
}
