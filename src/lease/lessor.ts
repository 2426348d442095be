/**
 * The lessor: applies lease grants and revocations and, on the leader, tracks when leases expire.
 *
 * It has two kinds of state. The leases, their TTLs, checkpoints and keys are replicated: only
 * applied entries change them. Expiry times exist only on the leader (the "primary"): they are
 * computed at promotion, dropped at demotion, and never persisted. The caller passes the time in
 * milliseconds, always from the same monotonic clock.
 */
import { assert, defined } from '../base/assert.ts';
import { compareBytes, copyBytes, EMPTY_BYTES, u64BeBytes } from '../base/bytes.ts';
import { exponentialBounds, Histogram } from '../base/histogram.ts';
import type { LeaseId } from '../base/ids.ts';
import { Bucket } from '../base/ports/backend.ts';
import type { BucketWriter } from '../base/ports/bucket-writer.ts';
import { mapInSlices, sortInSlices } from '../base/sliced-sort.ts';
import type { Steps } from '../base/steps.ts';
import { type LeaseCheckpoint, Lease as LeaseRow } from '../pb/index.ts';
import { Attachments, type KeyBounds, type KeyOfSlot } from './attachments.ts';
import { CheckpointSchedule } from './checkpoint-schedule.ts';
import { LeaseError } from './errors.ts';
import { ExpiryHeap } from './expiry-heap.ts';
import { Lease } from './lease.ts';
import { LeaseClock } from './lease-clock.ts';
import { promoteExpiries } from './promotion.ts';

/** Maximum TTL in seconds. A grant with a longer one is rejected. */
export const LEASE_TTL_S_MAX = 9_000_000_000;
/**
 * Longer key lists are returned unsorted, as etcd's always are: sorting would dominate the cost.
 */
export const SORTED_KEYS_MAX = 1000;
/** An expired lease is reported again if it has not been revoked within this time. */
const REVOKE_RETRY_MS = 3000;

/**
 * `scheduled`: the primary checkpoints the remaining TTLs of long leases. `persisted`: in addition,
 * this member stores checkpoints on disk even if the cluster version does not require it.
 */
export type CheckpointMode = 'scheduled' | 'persisted';

export interface LessorOptions {
  /** Shortest TTL in seconds; shorter ones are raised to it. */
  readonly ttlSMin: number;
  /** If undefined, this member schedules no checkpoints while it is primary. */
  readonly checkpoints?: CheckpointMode | undefined;
}

/** The result of {@link Lessor.timeToLive}. */
export interface LeaseInfo {
  readonly grantedTtlS: number;
  /** Whole seconds left, rounded towards zero; negative if the revocation is overdue. */
  readonly remainingTtlS: number;
  /** See {@link Lessor.keys}. Empty unless requested. */
  readonly keys: Iterable<Uint8Array>;
}

/**
 * A permission check for a range, or for a single key if `rangeEnd` is empty. Its result for a key
 * must never change, and it may accept a range only if it accepts each key in it.
 */
export type KeyCheck<Denial> = (range: KeyBounds) => Denial | undefined;

/** Metric counters. A lessor that replaces another one inherits them. */
export interface LeaseCounters {
  granted: number;
  renewed: number;
  revoked: number;
  /** TTLs of the granted leases in seconds, in buckets of 1 s to 97 days. */
  readonly grantedTtlsS: Histogram;
}

export class Lessor {
  readonly counters: LeaseCounters;
  /** The caller pauses this clock while renewals cannot be served. */
  readonly clock: LeaseClock = new LeaseClock();
  readonly #options: LessorOptions;
  readonly #rows: BucketWriter;
  readonly #leases = new Map<LeaseId, Lease>();
  readonly #attachments: Attachments<Lease>;
  /**
   * On the primary, all leases that are not pending, ordered by expiry time or, once reported as
   * expired, by the time of the next report. Undefined on other members.
   */
  #expiries: ExpiryHeap<Lease> | undefined;
  /** Set only on the primary, and only if checkpoints are enabled. */
  #checkpoints: CheckpointSchedule<Lease> | undefined;
  /**
   * The remaining steps of a promotion. Leases not yet reached are _pending_, and cannot expire.
   */
  #promotion: Steps | undefined;
  /** The time on {@link clock} at which the last promotion restarted the TTLs. */
  #promotedMs = 0;

  /** `rows` receives the writes to bucket `lease`. Pass `counters` when replacing a lessor. */
  constructor(
    options: LessorOptions,
    rows: BucketWriter,
    keyOf: KeyOfSlot,
    counters: LeaseCounters = newLeaseCounters(),
  ) {
    this.counters = counters;
    this.#options = options;
    this.#rows = rows;
    this.#attachments = new Attachments(keyOf);
  }

  /** Number of leases. */
  get size(): number {
    return this.#leases.size;
  }

  get isPrimary(): boolean {
    return this.#expiries !== undefined;
  }

  /**
   * Loads a lease from a row of bucket `lease`, and returns its ID. Must not be called on the
   * primary. The store attaches the keys as it restores them. Throws WireError for a malformed row.
   */
  restore(row: Uint8Array): LeaseId {
    assert(!this.isPrimary, 'lessor: a primary lessor must not be restored');
    const { ID, TTL, remainingTTL } = LeaseRow.decode(row);
    return this.#insert(ID, TTL, remainingTTL).id;
  }

  /**
   * Creates the lease and returns its TTL in seconds, which may be longer than asked for.
   * Throws LEASE_NOT_FOUND for id 0, LEASE_TTL_TOO_LARGE, LEASE_EXISTS.
   */
  grant(id: LeaseId, ttlS: number, nowMs: number): number {
    // ID 0 means "no lease". The proposer assigns an ID, so etcd-ts never writes such an entry.
    if (id === 0n) throw notFound(id);
    if (ttlS > LEASE_TTL_S_MAX) {
      throw new LeaseError('LEASE_TTL_TOO_LARGE', `lease TTL of ${ttlS} s is too large`);
    }
    if (this.#leases.has(id)) throw new LeaseError('LEASE_EXISTS', `lease ${id} exists`);
    const lease = this.#insert(id, ttlS, 0);
    this.#persist(lease);
    const leaseMs = this.clock.at(nowMs);
    if (this.isPrimary) this.#schedule(lease, leaseMs + lease.ttlS * 1000, leaseMs);
    this.counters.granted++;
    this.counters.grantedTtlsS.observe(lease.ttlS);
    return lease.ttlS;
  }

  exists(id: LeaseId): boolean {
    return this.#leases.has(id);
  }

  /**
   * The keys that the lease has now; up to {@link SORTED_KEYS_MAX} are in byte order. More are lent
   * by the key index during the iteration, which must end before a compaction frees their slots:
   * see `Store.visitKeys`. Throws LEASE_NOT_FOUND.
   */
  keys(id: LeaseId): Iterable<Uint8Array> {
    const slots = this.#attachments.slots(this.#getOrThrow(id));
    const keys = this.#attachments.keysIn(slots);
    return slots.length > SORTED_KEYS_MAX ? keys : Array.from(keys, copyBytes).sort(compareBytes);
  }

  /** The keys in any order, in constant time. They must not change during the iteration. */
  unsortedKeys(id: LeaseId): Iterable<Uint8Array> {
    return this.#attachments.unsortedKeys(this.#getOrThrow(id));
  }

  /**
   * The denial if `check` rejects any key of the lease, else undefined. Usually one check of the
   * range that spans all keys is enough. Otherwise each key is checked, except those that the same
   * function has already accepted. Neither shortcut changes the result, so it is the same on all
   * members. Throws LEASE_NOT_FOUND.
   */
  keysDenial<Denial>(id: LeaseId, check: KeyCheck<Denial>): Denial | undefined {
    const lease = this.#getOrThrow(id);
    const bounds = this.#attachments.keyBounds(lease);
    if (bounds !== undefined && check(bounds) === undefined) return undefined;
    let unchecked = lease.attachCount - (lease.accepted?.get(check) ?? 0);
    for (const key of this.#attachments.unsortedKeys(lease)) {
      if (unchecked-- === 0) break;
      const denial = check({ key, rangeEnd: EMPTY_BYTES });
      if (denial !== undefined) return denial;
    }
    if (bounds !== undefined) (lease.accepted ??= new WeakMap()).set(check, lease.attachCount);
    return undefined;
  }

  /** Removes the lease. Its keys must already be deleted. Throws LEASE_NOT_FOUND. */
  revoke(id: LeaseId): void {
    const lease = this.#getOrThrow(id);
    this.#leases.delete(id);
    this.#attachments.detachAll(lease);
    if (!this.#isPending(lease)) this.#expiries?.remove(lease);
    this.#checkpoints?.remove(lease);
    this.counters.revoked++;
    this.#rows.remove(Bucket.lease, u64BeBytes(id));
  }

  /**
   * Applies a checkpoint: the remaining TTL that the next promotion uses, or 0 for the full TTL.
   * Ignores an unknown lease. `persist`: whether the cluster version requires storing it on disk.
   */
  checkpoint(id: LeaseId, remainingTtlS: number, persist: boolean): void {
    const lease = this.#leases.get(id);
    if (lease === undefined) return;
    // Schedule it first: the promotion in progress has sorted it by its previous remaining TTL.
    if (this.#isPending(lease)) this.#schedule(lease, this.#expiryMs(lease), this.#promotedMs);
    lease.remainingTtlS = remainingTtlS;
    if (persist || this.#options.checkpoints === 'persisted') this.#persist(lease);
  }

  /** Attaches `key`, which has `slot`, to lease `id`, which exists, and detaches it from any other. */
  attach(id: LeaseId, slot: number, key: Uint8Array): void {
    const lease = defined(this.#leases.get(id), 'lessor: the lease to attach to must exist');
    this.#attachments.attach(lease, slot, key);
  }

  /** Does nothing for a key without a lease. */
  detach(slot: number): void {
    this.#attachments.detach(slot);
  }

  /** 0 for a key without a lease. */
  leaseOf(slot: number): LeaseId {
    return this.#attachments.holderOf(slot)?.id ?? 0n;
  }

  /**
   * Restarts the lease's countdown and returns its TTL in seconds; 0 when it is unknown, or
   * expired and about to be revoked. Throws LEASE_NOT_PRIMARY.
   */
  renew(id: LeaseId, nowMs: number): number {
    this.#primaryExpiries();
    const ttlS = this.extend(id, nowMs);
    if (ttlS > 0) this.counters.renewed++;
    return ttlS;
  }

  /**
   * Like {@link renew}, but does not update the metrics, and returns 0 unless primary. Keeps a
   * lease from expiring while a renewal that has already arrived waits to be served.
   */
  extend(id: LeaseId, nowMs: number): number {
    const expiries = this.#expiries;
    const lease = this.#leases.get(id);
    const leaseMs = this.clock.at(nowMs);
    if (expiries === undefined || lease === undefined) return 0;
    if (this.#isPending(lease)) this.#schedule(lease, Infinity, leaseMs);
    if (lease.expiryMs <= leaseMs) return 0;
    lease.expiryMs = leaseMs + lease.ttlS * 1000;
    expiries.reschedule(lease, lease.expiryMs);
    return lease.ttlS;
  }

  /** Whether the lease exists and has expired. Always false unless primary. */
  isExpired(id: LeaseId, nowMs: number): boolean {
    const lease = this.#leases.get(id);
    if (lease === undefined || this.#expiries?.has(lease) !== true) return false;
    return lease.expiryMs <= this.clock.at(nowMs);
  }

  /** Whether the lease has a checkpointed remaining TTL, which must be reset before a renewal. */
  isCheckpointed(id: LeaseId): boolean {
    return (this.#leases.get(id)?.remainingTtlS ?? 0) > 0;
  }

  /**
   * Up to `leasesMax` checkpoints that are due, for the leader to propose. Empty on other members, and
   * where no checkpoints are scheduled.
   */
  dueCheckpoints(nowMs: number, leasesMax: number): LeaseCheckpoint[] {
    return this.#checkpoints?.take(this.clock.at(nowMs), leasesMax) ?? [];
  }

  /**
   * TTLs and keys of a lease; undefined when there is no such lease. Throws LEASE_NOT_PRIMARY.
   */
  timeToLive(id: LeaseId, nowMs: number, withKeys: boolean): LeaseInfo | undefined {
    this.#primaryExpiries();
    const lease = this.#leases.get(id);
    if (lease === undefined) return undefined;
    const leftMs = this.#expiryMs(lease) - this.clock.at(nowMs);
    return {
      grantedTtlS: lease.ttlS,
      // Adding 0 turns -0 into 0.
      remainingTtlS:
        Math.trunc((this.#isPending(lease) ? Math.max(leftMs, 1000) : leftMs) / 1000) + 0,
      keys: withKeys ? this.keys(id) : [],
    };
  }

  /** All lease IDs: ordered by expiry on the primary, and in insertion order elsewhere. */
  *list(): Steps<LeaseId[]> {
    let leases = [...this.#leases.values()];
    if (this.isPrimary) {
      leases = yield* sortInSlices(leases, {
        of: (lease) => this.#expiryMs(lease),
        compare: (a, b) => a - b,
      });
    }
    return yield* mapInSlices(leases, (lease) => lease.id);
  }

  /**
   * Call when this member becomes leader. Restarts each lease with its full (or checkpointed) TTL
   * plus `extensionMs`, since clients could not renew while there was no leader. Runs only the
   * first slice of that work: see {@link continuePromotion}.
   */
  promote(nowMs: number, extensionMs: number): void {
    const leaseMs = this.clock.at(nowMs);
    this.#expiries = new ExpiryHeap();
    if (this.#options.checkpoints !== undefined) this.#checkpoints = new CheckpointSchedule();
    this.#promotedMs = leaseMs + extensionMs;
    this.#promotion = promoteExpiries([...this.#leases.values()], this.#promotedMs, {
      isPending: (lease) => this.#isPending(lease) && this.#leases.get(lease.id) === lease,
      schedule: (lease, expiryMs) => this.#schedule(lease, expiryMs, leaseMs),
    });
    this.continuePromotion();
  }

  /** Runs one slice of a promotion, if one is in progress. Returns whether more remain. */
  continuePromotion(): boolean {
    if (this.#promotion?.next().done === true) this.#promotion = undefined;
    return this.#promotion !== undefined;
  }

  /** Call when this member loses leadership. It stops tracking expiry. */
  demote(): void {
    this.#promotion = undefined;
    this.#expiries = undefined;
    this.#checkpoints = undefined;
  }

  /**
   * Up to `leasesMax` expired leases, for the leader to revoke. A lease is returned again only if
   * it still exists after {@link REVOKE_RETRY_MS}. Empty on other members.
   */
  expired(nowMs: number, leasesMax: number): LeaseId[] {
    const expired: LeaseId[] = [];
    const expiries = this.#expiries;
    if (expiries === undefined) return expired;
    const leaseMs = this.clock.at(nowMs);
    while (expired.length < leasesMax) {
      const lease = expiries.peek();
      if (lease === undefined || lease.dueMs > leaseMs) break;
      expired.push(lease.id);
      expiries.reschedule(lease, leaseMs + REVOKE_RETRY_MS);
    }
    return expired;
  }

  #isPending(lease: Lease): boolean {
    return this.#promotion !== undefined && !this.#primaryExpiries().has(lease);
  }

  /** For a pending lease, the earliest expiry that it can get. */
  #expiryMs(lease: Lease): number {
    return this.#isPending(lease) ? this.#promotedMs + lease.fullTimeS * 1000 : lease.expiryMs;
  }

  #schedule(lease: Lease, expiryMs: number, leaseMs: number): void {
    lease.expiryMs = expiryMs;
    this.#primaryExpiries().add(lease, expiryMs);
    this.#checkpoints?.add(lease, leaseMs);
  }

  #insert(id: LeaseId, ttlS: number, remainingTtlS: number): Lease {
    const lease = new Lease(id, Math.max(ttlS, this.#options.ttlSMin), remainingTtlS);
    this.#leases.set(id, lease);
    return lease;
  }

  #persist(lease: Lease): void {
    const row = { ID: lease.id, TTL: lease.ttlS, remainingTTL: lease.remainingTtlS };
    this.#rows.put(Bucket.lease, u64BeBytes(lease.id), LeaseRow.encode(row));
  }

  #getOrThrow(id: LeaseId): Lease {
    const lease = this.#leases.get(id);
    if (lease === undefined) throw notFound(id);
    return lease;
  }

  #primaryExpiries(): ExpiryHeap<Lease> {
    if (this.#expiries === undefined) {
      throw new LeaseError('LEASE_NOT_PRIMARY', 'this member is not the leader');
    }
    return this.#expiries;
  }

  checkInvariants(): void {
    this.#attachments.checkInvariants(this.#leases.values());
    for (const [id, lease] of this.#leases) {
      assert(
        lease.id === id && id !== 0n,
        'lessor: a lease must be stored under its own, nonzero ID',
      );
      assert(lease.ttlS >= this.#options.ttlSMin, 'lessor: a TTL must not be below the minimum');
      assert(
        !this.isPrimary || lease.dueMs >= lease.expiryMs,
        'lessor: a lease must not be due before it expires',
      );
    }
    if (this.#expiries === undefined) return;
    this.#expiries.checkInvariants();
    const scheduled = [...this.#leases.values()].filter((lease) => !this.#isPending(lease));
    assert(
      this.#expiries.size === scheduled.length,
      "lessor: the heap's size must match the scheduled leases",
    );
  }
}

function newLeaseCounters(): LeaseCounters {
  return {
    granted: 0,
    renewed: 0,
    revoked: 0,
    grantedTtlsS: new Histogram(exponentialBounds(1, 2, 24)),
  };
}

function notFound(id: LeaseId): LeaseError {
  return new LeaseError('LEASE_NOT_FOUND', `lease ${id} is not found`);
}
