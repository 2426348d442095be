/**
 * Chooses which KV hash to request from one etcd process, and when. etcd returns the hash of a
 * recent compaction at once. For any other hash it scans its keys, and applies no write meanwhile.
 */
import type { Revision } from '../../../base/ids.ts';
import type { Store } from '../../../mvcc/index.ts';

/** The revision that requests a scan at the peer's current revision. */
export const SCAN: Revision = 0;

/** One scan should take less than this, and all scans together at most 1% of a peer's time. */
const SCAN_MS_MAX = 100;
const SCAN_PAUSE_FACTOR = 100;
const PAUSE_MS_MAX = 6 * 3_600_000;

/**
 * Pessimistic estimates of etcd's speed. A compaction of 1 GB took 8 s, and 65 s on an overloaded
 * host.
 */
const SCAN_BYTES_PER_MS = 250_000;
const SCAN_ROWS_PER_MS = 2500;
const COMPACTION_BASE_MS = 5000;
const COMPACTION_BYTES_PER_MS = 25_000;
const COMPACTION_COMMIT_MS = 200;

export type PlannedStore = Pick<
  Store,
  'rowBytes' | 'rowCount' | 'currentRevision' | 'compactRevision' | 'compactionHashes'
>;

/** This member's settings, which are assumed to be etcd's too. */
export interface HashPlanOptions {
  readonly compactionBatchLimit: number;
  readonly compactionSleepIntervalMs: number;
}

export function isQuickToScan({ rowBytes, rowCount }: PlannedStore): boolean {
  return rowBytes / SCAN_BYTES_PER_MS + rowCount / SCAN_ROWS_PER_MS < SCAN_MS_MAX;
}

/**
 * 3.5.5 to 3.5.9 store hashes too, but a wrong one after an interrupted compaction (etcd#15919).
 */
function storesHashes(serverVersion: string): boolean {
  return !/^3\.(?:[0-4]\.|5\.\d(?!\d))/.test(serverVersion);
}

export class HashPlan {
  readonly storesHashes: boolean;
  /** Until this time, no hash is requested for which the peer might scan. */
  pausedUntilMs = -Infinity;
  readonly #options: HashPlanOptions;
  /** When the peer will very likely have finished all compactions. */
  #idleMs = -Infinity;
  /**
   * When the peer will very likely have finished compacting a large database. Until then, a scan
   * may be slow there even if this member's database is already small.
   */
  #smallMs = -Infinity;
  /** The revision of the last compaction, if the peer will very likely store its hash. */
  #promised: Revision | undefined;
  /** Like `#promised`, for a compaction that this member has rejected as a future revision. */
  #rejected: Revision | undefined;
  #compactRevision: Revision = 0;
  /**
   * The newest compaction whose hash was requested. Never that of a rejected compaction: its future
   * revision would keep later, lower ones from being requested.
   */
  #requested: Revision = 0;
  /** The newest compaction whose hash the peer has returned. */
  #stored: Revision | undefined;
  #wasSlow = false;

  /**
   * `store` must have applied all compactions that were committed before the peer's process
   * started. The peer has stored no hash for them, and may still be running the last one.
   */
  constructor(options: HashPlanOptions, serverVersion: string, store: PlannedStore, nowMs: number) {
    this.#options = options;
    this.storesHashes = storesHashes(serverVersion);
    if (store.compactRevision > 0) this.#addCompaction(store, nowMs);
  }

  /** To be called when this member applies a compaction, before it removes any row. */
  noteCompaction(store: PlannedStore, nowMs: number): void {
    // etcd stores no hash if the previous compaction is still running.
    this.#promised = nowMs >= this.#idleMs ? store.compactRevision : undefined;
    this.#addCompaction(store, nowMs);
  }

  /**
   * To be called when this member rejects a compaction as a future revision. A peer that has a
   * write which this member lacks may have accepted it.
   */
  noteRejected(revision: Revision, store: PlannedStore, nowMs: number): void {
    this.#rejected = nowMs >= this.#idleMs ? revision : undefined;
    this.#addCompaction(store, nowMs);
  }

  /** Stops expecting a stored hash for `revision`: another peer lacked it, so this one may too. */
  doubt(revision: Revision): void {
    if (this.#promised === revision) this.#promised = undefined;
  }

  /**
   * The revision to request from a peer that has applied all that `store` has; undefined for none.
   */
  choose(store: PlannedStore, isFollower: boolean, nowMs: number): Revision | undefined {
    const isPaused = nowMs < this.pausedUntilMs;
    if (!isPaused && isFollower && nowMs >= this.#smallMs && isQuickToScan(store)) return SCAN;
    if (!this.storesHashes) return undefined;
    const isPromised = !isPaused && nowMs >= this.#idleMs;
    // Safe to request while the revision is still in this member's future: a peer with the same
    // data returns an error, and does not scan.
    if (isPromised && (this.#rejected ?? 0) > store.currentRevision) return this.#rejected;
    // Below its compact revision, etcd has the hash or returns an error, but never scans.
    const newest = store.compactionHashes.findLast(
      ({ revision }) =>
        revision < store.compactRevision || (isPromised && revision === this.#promised),
    );
    // If there is no new hash, request the last one again: the response has the peer's revision.
    return newest !== undefined && newest.revision > this.#requested
      ? newest.revision
      : this.#stored;
  }

  /** Whether the hash of `revision` may be requested now, even from a leader: it is stored, or a scan is short. */
  allows(revision: Revision, store: PlannedStore, nowMs: number): boolean {
    return (
      revision < store.compactRevision ||
      [SCAN, revision].includes(this.choose(store, true, nowMs) ?? -1)
    );
  }

  /**
   * Records a response. `isStored` is false after a scan or a failure, which pauses further scans.
   * `requesters` is the number of members that may be sending such requests to this peer. One slow
   * response may be the network's fault. From the second in a row, the pause grows with the square of
   * the duration: 1 s leads to 17 minutes.
   */
  noteResponse(
    revision: Revision,
    response: { readonly isStored: boolean; readonly tookMs: number; readonly requesters: number },
    nowMs: number,
  ): void {
    const { isStored, tookMs, requesters } = response;
    if (revision === this.#rejected) this.#rejected = undefined;
    if (revision <= this.#compactRevision) this.#requested = Math.max(this.#requested, revision);
    if (isStored) this.#stored = revision;
    else if (revision === this.#stored) this.#stored = undefined;
    if (isStored) return;
    const factor = SCAN_PAUSE_FACTOR * (this.#wasSlow ? Math.max(1, tookMs / SCAN_MS_MAX) : 1);
    this.#wasSlow = tookMs > SCAN_MS_MAX;
    const pauseMs = Math.min(PAUSE_MS_MAX, requesters * factor * tookMs);
    this.pausedUntilMs = Math.max(this.pausedUntilMs, nowMs + pauseMs);
  }

  /** etcd's compaction reads all rows, and commits and sleeps after each batch of them. */
  #addCompaction(store: PlannedStore, nowMs: number): void {
    const { compactionBatchLimit, compactionSleepIntervalMs } = this.#options;
    this.#compactRevision = store.compactRevision;
    const batches = store.rowCount / compactionBatchLimit;
    const workMs =
      batches * (compactionSleepIntervalMs + COMPACTION_COMMIT_MS) +
      store.rowBytes / COMPACTION_BYTES_PER_MS;
    // A maximum, not a sum: under frequent compactions, the safety margins of the estimates would
    // add up, and the peer would never count as idle.
    this.#idleMs = Math.max(this.#idleMs, nowMs + COMPACTION_BASE_MS + workMs);
    if (!isQuickToScan(store)) this.#smallMs = this.#idleMs;
  }
}
