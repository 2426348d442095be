import type { LeaseId } from '../base/ids.ts';
import { type KeyHolder, NO_KEY } from './attachments.ts';
import { type HeapEntry, NOT_IN_HEAP } from './expiry-heap.ts';

/**
 * No field that can hold a fraction or a large number starts as a small integer. At the first such
 * value V8 would change the layout of all leases, which takes microseconds for each.
 */
export class Lease implements HeapEntry, KeyHolder {
  readonly id: LeaseId;
  readonly ttlS: number;
  /** Seconds left at the last checkpoint; 0 = the whole TTL. */
  remainingTtlS: number;
  /** On the lessor's clock. Valid only while the lease is in the primary's heap. */
  expiryMs: number = Infinity;
  dueMs: number = Infinity;
  heapIndex: number = NOT_IN_HEAP;
  head: number = NO_KEY;
  keyCount = 0;
  attachCount = 0;
  extremes: KeyHolder['extremes'];
  /** For each `KeyCheck`, the `attachCount` at which it last accepted all keys. */
  accepted: WeakMap<object, number> | undefined;

  constructor(id: LeaseId, ttlS: number, remainingTtlS: number) {
    this.id = id;
    this.ttlS = ttlS;
    this.remainingTtlS = remainingTtlS;
  }

  /** Seconds that the lease gets from a new leader, which knows only what is replicated. */
  get fullTimeS(): number {
    return this.remainingTtlS > 0 ? this.remainingTtlS : this.ttlS;
  }
}
