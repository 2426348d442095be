/**
 * The owner of the value cache's limit. The kernel cannot reclaim that cache, so it gets only memory
 * that is measured to be spare, and gives it back as the member or another process grows
 * (docs/memory.md). Its share of the budget is the lowest limit.
 */
import type { Logger } from '../../../base/ports/logger.ts';
import type { Scheduler } from '../../../base/ports/scheduler.ts';
import type { Store } from '../../../mvcc/index.ts';
import type { MemoryPool } from '../../config/cgroup-limits.ts';
import type { MemoryPlan } from '../../config/memory-plan.ts';
import type { PeriodicTasks } from '../periodic-tasks.ts';

const MIB = 1024 * 1024;
const CHECK_INTERVAL_MS = 100;
/** A cache within its lowest limit has nothing to give back, so only one in this many checks measures. */
const SMALL_CACHE_CHECKS = 50;
/** The limit rises again only after this many checks, so that a recurring peak finds its memory free. */
export const HOLD_CHECKS = 300;
/** Without a limit or a budget, the cache takes at most this fraction of the machine's memory. */
const MACHINE_SHARE = 1 / 8;
/** What the cache leaves free in every pool: this fraction, and at least this many bytes. */
const RESERVE = { share: 1 / 8, bytesMin: 128 * MIB } as const;
/**
 * The cache takes this fraction of the rest, and so leaves twice its size. Any number of members can
 * therefore share a pool, and values that are dropped but not yet collected do not empty the cache.
 */
const SPARE_SHARE = 1 / 3;
/** A cache that has shrunk by this much is worth a garbage collection. */
const RELEASE_BYTES_MIN = 32 * MIB;

export interface MemoryReading {
  /** What the kernel cannot reclaim of this process. Infinity if that cannot be read. */
  readonly processBytes: number;
  readonly machine: MemoryPool;
  /** The limits of cgroups, and those on reservations. */
  readonly pools: readonly MemoryPool[];
}

export interface HostMemory {
  measure(): MemoryReading;
  /** Returns the memory of dropped values to the operating system. */
  release(): Promise<void>;
}

/** The limit for a cache that takes `cacheBytes` now. It may be below the cache's lowest limit. */
export function cacheLimitOf(plan: MemoryPlan, reading: MemoryReading, cacheBytes: number): number {
  const { processBytes, machine } = reading;
  const floorBytes = plan.shares.valueCache;
  const pools = [machine, ...reading.pools].filter(
    ({ isInferred }) => isInferred !== true || plan.source !== 'flag',
  );
  if (plan.source !== 'default')
    pools.push({ sizeBytes: plan.budgetBytes, freeBytes: plan.budgetBytes - processBytes });
  const freeBytes = Math.min(
    ...pools.map(
      (pool) => pool.freeBytes - Math.max(RESERVE.share * pool.sizeBytes, RESERVE.bytesMin),
    ),
  );
  const addedBytes = Math.max(cacheBytes - floorBytes, 0);
  // All else may double before the next check, as when a long response is copied.
  const otherBytes = Math.max(processBytes - addedBytes, 0);
  const limitBytes = floorBytes + SPARE_SHARE * (freeBytes + addedBytes - otherBytes);
  if (plan.source !== 'default') return limitBytes;
  return Math.min(limitBytes, MACHINE_SHARE * machine.sizeBytes);
}

export interface CacheSizerPorts {
  readonly member: { readonly store: Pick<Store, 'cache'> };
  readonly host: HostMemory;
  readonly periodic: Pick<PeriodicTasks, 'atFixedRate' | 'isStopped'>;
  readonly scheduler: Pick<Scheduler, 'defer'>;
  readonly logger: Logger;
}

export class CacheSizer {
  readonly #plan: MemoryPlan;
  readonly #ports: CacheSizerPorts;
  #checks = 0;
  /** The lowest result of {@link cacheLimitOf} in this period of {@link HOLD_CHECKS}, and in the last. */
  #lowestBytes = Infinity;
  #lowestBeforeBytes = Infinity;
  /** The cache's largest size since the last release. */
  #peakBytes = 0;
  #isShrinking = false;

  constructor(plan: MemoryPlan, ports: CacheSizerPorts) {
    this.#plan = plan;
    this.#ports = ports;
  }

  start(): void {
    const intervalMs = CHECK_INTERVAL_MS;
    const { periodic } = this.#ports;
    const sizing = { purpose: 'size the value cache', intervalMs, run: () => this.#check() };
    periodic.atFixedRate(sizing, { runsNow: true });
    periodic.atFixedRate({ purpose: 'release memory', intervalMs, run: () => this.#release() });
  }

  #check(): void {
    const { member, host, logger } = this.#ports;
    const { cache } = member.store;
    const check = this.#checks++;
    if (check % HOLD_CHECKS === 0)
      [this.#lowestBeforeBytes, this.#lowestBytes] = [this.#lowestBytes, Infinity];
    if (cache.bytesUsed > cache.floorBytes || check % SMALL_CACHE_CHECKS === 0) {
      const limitBytes = cacheLimitOf(this.#plan, host.measure(), cache.bytesUsed);
      this.#lowestBytes = Math.min(this.#lowestBytes, limitBytes);
    }
    if (cache.failedAllocations > 0) {
      // The next allocation might be one that the member cannot do without.
      if (this.#lowestBytes > 0)
        logger.warn('failed to allocate memory for the value cache; shrinking it', {
          'cache-bytes': cache.bytesUsed,
        });
      cache.failedAllocations = 0;
      this.#lowestBytes = 0;
    }
    if (!this.#isShrinking) this.#resize();
  }

  #resize(): void {
    const { member, periodic, scheduler } = this.#ports;
    const { cache } = member.store;
    if (periodic.isStopped) return;
    this.#peakBytes = Math.max(this.#peakBytes, cache.bytesUsed);
    this.#isShrinking = !cache.resize(Math.min(this.#lowestBytes, this.#lowestBeforeBytes));
    if (this.#isShrinking) scheduler.defer(() => this.#resize());
    else cache.clean();
  }

  #release(): Promise<void> | undefined {
    const { member, host } = this.#ports;
    const { bytesUsed } = member.store.cache;
    if (this.#peakBytes - bytesUsed < RELEASE_BYTES_MIN) return undefined;
    this.#peakBytes = bytesUsed;
    return host.release();
  }
}
