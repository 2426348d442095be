/**
 * Owner of leases: grants and revokes them as the log says, and on the leader knows when they
 * expire.
 *
 * Two kinds of state live here. Replicated: which leases there are, their TTLs, checkpointed
 * remainders and keys; changed by applied entries only, the same on every member. Local to a
 * leader ("primary"): when each expires; made at promotion, forgotten at demotion, never
 * persisted. Time comes in as milliseconds on one monotonic clock of the caller's.
 */
import { assert, defined } from '../base/assert.ts';
import { compareBytes, EMPTY_BYTES, u64BeBytes } from '../base/bytes.ts';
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

/** Longest TTL a client may ask for, in seconds; a longer one is refused. */
export const LEASE_TTL_S_MAX = 9_000_000_000;
/** Longer lists of a lease's keys are unsorted, as all of etcd's are: sorting costs more than the rest. */
export const SORTED_KEYS_MAX = 1000;
/** How long a lease reported as expired has to be revoked before it is reported again. */
const REVOKE_RETRY_MS = 3000;

/**
 * `scheduled`: the primary has the time that is left of long leases checkpointed. `persisted`: it does,
 * and this member keeps all checkpoints on disk, even if the cluster's version does not ask for it.
 */
export type CheckpointMode = 'scheduled' | 'persisted';

export interface LessorOptions {
  /** Shortest TTL in seconds; shorter ones are raised to it. */
  readonly ttlSMin: number;
  /** Undefined: this member, as primary, has no leases checkpointed. */
  readonly checkpoints?: CheckpointMode | undefined;
}

/** The facts about one lease. */
export interface LeaseInfo {
  readonly grantedTtlS: number;
  /** Whole seconds left, rounded towards zero; negative when it should be revoked by now. */
  readonly remainingTtlS: number;
  /** As {@link Lessor.keys} returns them; empty when not asked for. */
  readonly keys: Iterable<Uint8Array>;
}

/**
 * Rejects a range, or a single key if `rangeEnd` is empty. Its result for a key never changes, and it
 * accepts a range only if it accepts each key in it.
 */
export type KeyCheck<Denial> = (range: KeyBounds) => Denial | undefined;

/**
 * Counts for the metrics. A lessor that takes the place of another one counts on from its numbers.
 */
export interface LeaseCounters {
  granted: number;
  renewed: number;
  revoked: number;
  /** TTLs of the granted leases in seconds, in buckets of 1 s to 97 days. */
  readonly grantedTtlsS: Histogram;
}

export class Lessor {
  readonly counters: LeaseCounters;
  /** The owner lets it run only while renewals can be served. */
  readonly clock: LeaseClock = new LeaseClock();
  readonly #options: LessorOptions;
  readonly #rows: BucketWriter;
  readonly #leases = new Map<LeaseId, Lease>();
  readonly #attachments: Attachments<Lease>;
  /**
   * On the primary every lease that is not pending, due when it expires, or, once reported, when it is to be
   * reported again. Undefined on other members.
   */
  #expiries: ExpiryHeap<Lease> | undefined;
  /** There on the primary, if it schedules checkpoints. */
  #checkpoints: CheckpointSchedule<Lease> | undefined;
  /** The rest of a promotion. The leases that it has not reached are _pending_: they cannot expire. */
  #promotion: Steps | undefined;
  /** The time on {@link clock} from which the last promotion counts the TTLs. */
  #promotedMs = 0;

  /**
   * `rows` takes the writes to bucket `lease`; `counters` are those of the lessor whose place this
   * takes.
   */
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
   * Adds the lease in a row of bucket `lease`, and returns its ID; not on the primary. The code that
   * restores the keys attaches them. Throws WireError for a row that is no lease.
   */
  restore(row: Uint8Array): LeaseId {
    assert(!this.isPrimary, 'lessor: restored while primary');
    const { ID, TTL, remainingTTL } = LeaseRow.decode(row);
    return this.#insert(ID, TTL, remainingTTL).id;
  }

  /**
   * Creates the lease and returns its TTL in seconds, which may be longer than asked for.
   * Throws LEASE_NOT_FOUND for id 0, LEASE_TTL_TOO_LARGE, LEASE_EXISTS.
   */
  grant(id: LeaseId, ttlS: number, nowMs: number): number {
    // Id 0 means "no lease"; the proposer picks an id, so only a foreign entry holds it.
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
   * The keys that the lease has now; up to {@link SORTED_KEYS_MAX} are in byte order. More are copied
   * from the key index during the iteration, which must end before a compaction frees their slots:
   * see `Store.visitKeys`. Throws LEASE_NOT_FOUND.
   */
  keys(id: LeaseId): Iterable<Uint8Array> {
    const slots = this.#attachments.slots(this.#found(id));
    const keys = this.#attachments.keysIn(slots);
    return slots.length > SORTED_KEYS_MAX ? keys : [...keys].sort(compareBytes);
  }

  /** The keys in any order, in constant time. They must not change during the iteration. */
  unsortedKeys(id: LeaseId): Iterable<Uint8Array> {
    return this.#attachments.unsortedKeys(this.#found(id));
  }

  /**
   * Why `check` rejects one of the lease's keys; undefined if it accepts all. Usually it accepts
   * their bounds as a whole. Otherwise it sees each key, but not those that the same function has
   * accepted before. Neither shortcut changes the result, so all members get the same one. Throws
   * LEASE_NOT_FOUND.
   */
  keysDenial<Denial>(id: LeaseId, check: KeyCheck<Denial>): Denial | undefined {
    const lease = this.#found(id);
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

  /** Removes the lease, whose keys are deleted by now. Throws LEASE_NOT_FOUND. */
  revoke(id: LeaseId): void {
    const lease = this.#found(id);
    this.#leases.delete(id);
    this.#attachments.detachAll(lease);
    if (!this.#isPending(lease)) this.#expiries?.remove(lease);
    this.#checkpoints?.remove(lease);
    this.counters.revoked++;
    this.#rows.remove(Bucket.lease, u64BeBytes(id));
  }

  /**
   * Notes what the leader says is left of the lease, 0 for "all of it"; the next promotion
   * honours it. Does nothing for an unknown lease. `persist`: whether the cluster's version has all
   * members keep it on disk.
   */
  checkpoint(id: LeaseId, remainingTtlS: number, persist: boolean): void {
    const lease = this.#leases.get(id);
    if (lease === undefined) return;
    // The promotion has sorted the lease by its previous time.
    if (this.#isPending(lease)) this.#schedule(lease, this.#expiryMs(lease), this.#promotedMs);
    lease.remainingTtlS = remainingTtlS;
    if (persist || this.#options.checkpoints === 'persisted') this.#persist(lease);
  }

  /** Attaches `key`, which has `slot`, to lease `id`, which exists, and detaches it from any other. */
  attach(id: LeaseId, slot: number, key: Uint8Array): void {
    const lease = defined(this.#leases.get(id), 'lessor: attach to an unknown lease');
    this.#attachments.attach(lease, slot, key);
  }

  /** Does nothing for a key without a lease. */
  detach(slot: number): void {
    this.#attachments.detach(slot);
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
   * Like {@link renew}, but is not counted, and returns 0 unless primary. For a renewal that has
   * arrived and may have to wait: its lease must not expire meanwhile.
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

  /** Whether the lease exists, and its time is over. Only the primary can tell: elsewhere false. */
  isExpired(id: LeaseId, nowMs: number): boolean {
    const lease = this.#leases.get(id);
    if (lease === undefined || this.#expiries?.has(lease) !== true) return false;
    return lease.expiryMs <= this.clock.at(nowMs);
  }

  /** Whether the lease has a checkpointed remainder, which is to be reset before a renewal. */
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
      // Adding 0 turns a negative zero into a plain one.
      remainingTtlS:
        Math.trunc((this.#isPending(lease) ? Math.max(leftMs, 1000) : leftMs) / 1000) + 0,
      keys: withKeys ? this.keys(id) : [],
    };
  }

  /** All leases: on the primary those that expire first come first, elsewhere as granted. */
  *list(): Steps<LeaseId[]> {
    let leases = [...this.#leases.values()];
    if (this.isPrimary) {
      leases = yield* sortInSlices(leases, {
        of: (one) => this.#expiryMs(one),
        compare: (a, b) => a - b,
      });
    }
    return yield* mapInSlices(leases, (lease) => lease.id);
  }

  /**
   * This member leads now: every lease expires again, after its full (or checkpointed) time
   * plus `extensionMs` during which clients may have had nobody to renew at. Only the first slice of
   * that work is done here: see {@link continuePromotion}.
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

  /** This member does not lead any more: its leases do not expire. */
  demote(): void {
    this.#promotion = undefined;
    this.#expiries = undefined;
    this.#checkpoints = undefined;
  }

  /**
   * Up to `leasesMax` leases that have expired, for the leader to propose their revocation. One
   * that is reported is reported again only when it still exists 3 s later. Empty on other members.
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

  #found(id: LeaseId): Lease {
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
      assert(lease.id === id && id !== 0n, 'lessor: a lease is filed under another id');
      assert(lease.ttlS >= this.#options.ttlSMin, 'lessor: a TTL is below the minimum');
      assert(
        !this.isPrimary || lease.dueMs >= lease.expiryMs,
        'lessor: a lease is due before it expires',
      );
    }
    if (this.#expiries === undefined) return;
    this.#expiries.checkInvariants();
    const scheduled = [...this.#leases.values()].filter((lease) => !this.#isPending(lease));
    assert(this.#expiries.size === scheduled.length, 'lessor: heap and leases differ in number');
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
