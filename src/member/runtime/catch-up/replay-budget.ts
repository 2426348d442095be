/**
 * Decides whether a lagging follower should replay entries instead of receiving a snapshot. The
 * replay must be cheaper, and must fit within the follower's quota and memory budget.
 */
import type { LogIndex } from '../../../base/ids.ts';
import type { Entry } from '../../../pb/index.ts';
import { RAFT_DEFAULTS } from '../../../raft/index.ts';
import { loggedRequestOf } from '../../apply/predict-reads.ts';
import { spaceCost } from '../../apply/space-cost.ts';
import type { MemoryPlan } from '../../config/memory-plan.ts';

/**
 * The fixed cost of an entry, in addition to its data. Applying an entry takes a follower as long
 * as installing this many bytes of a snapshot, and a queued entry takes nearly this much memory.
 */
const ENTRY_COST_BYTES = 1024;
/** etcd replays this many entries however small its database is: a snapshot has fixed costs too. */
const FREE_ENTRIES = 5000;
/**
 * The share of the follower's free memory (its budget minus the key index) that the data of the
 * replayed entries may take. Their fixed costs may take the same share again.
 */
const MEMORY_SHARE = 1 / 4;

/** The most that a follower can replay. All fields are finite, since JSON has no Infinity. */
export interface Headroom {
  /**
   * The free backend quota, as {@link spaceCost} counts it. A compaction among the replayed entries
   * is not credited, because it frees its space more slowly than the replay proceeds.
   */
  readonly quotaBytes: number;
  readonly dataBytes: number;
  readonly entries: number;
}

export function headroomOf(
  { budgetBytes, shares }: MemoryPlan,
  { indexBytes, quotaFreeBytes }: Readonly<Record<'indexBytes' | 'quotaFreeBytes', number>>,
): Headroom {
  const memoryBytes = MEMORY_SHARE * (budgetBytes - indexBytes);
  // Backpressure bounds the data that a follower holds, however long the replay is.
  const heldBytesMax = shares.requestQueue + RAFT_DEFAULTS.inflightBytesMax;
  return {
    quotaBytes: Math.min(quotaFreeBytes, Number.MAX_SAFE_INTEGER),
    dataBytes: heldBytesMax <= memoryBytes ? Number.MAX_SAFE_INTEGER : memoryBytes,
    entries: Math.floor(memoryBytes / ENTRY_COST_BYTES),
  };
}

/** Adds up the cost of the entries that one follower would have to replay. */
export class ReplayBudget {
  /** The entries up to this index are counted already, or the follower has them. */
  countedIndex: LogIndex = 0;
  readonly #snapshotBytes: number;
  readonly #headroom: Headroom | undefined;
  #entries = 0;
  #dataBytes = 0;
  #quotaBytes = 0;

  /**
   * `headroom` is omitted for a follower that lags so little that etcd would send it entries too.
   * Their total size is then the only limit.
   */
  constructor(snapshotBytes: number, headroom?: Headroom) {
    this.#snapshotBytes = snapshotBytes;
    this.#headroom = headroom;
  }

  /** Counts `entry`, and returns whether the replay is still within the budget. */
  add(entry: Entry): boolean {
    if (entry.index <= this.countedIndex) return true;
    this.#entries++;
    this.#dataBytes += entry.data?.length ?? 0;
    const request = this.#headroom && loggedRequestOf(entry);
    if (request !== undefined) this.#quotaBytes += spaceCost(request);
    return this.excess === undefined;
  }

  /** Why a snapshot must be sent instead, for the server log. */
  get excess(): string | undefined {
    if (this.#dataBytes > this.#snapshotBytes) return 'a snapshot is smaller';
    const headroom = this.#headroom;
    if (headroom === undefined) return undefined;
    const overheadBytes = ENTRY_COST_BYTES * (this.#entries - FREE_ENTRIES);
    if (this.#dataBytes + overheadBytes > this.#snapshotBytes) return 'a snapshot is quicker';
    if (this.#quotaBytes > Math.max(0, headroom.quotaBytes))
      return "they may exceed the follower's quota";
    if (this.#dataBytes > headroom.dataBytes || this.#entries > headroom.entries)
      return "they may exceed the follower's memory budget";
    return undefined;
  }
}
