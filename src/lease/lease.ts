import type { LeaseId } from '../base/ids.ts';
import { type KeyHolder, NO_KEY } from './attachments.ts';
import { type HeapEntry, NOT_IN_HEAP } from './expiry-heap.ts';

/**
 * Fields that can hold a fraction or a large number start as doubles (`Infinity`), not as small
 * integers. Otherwise V8 would later migrate every lease to a new layout, at microseconds each.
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

  /** The TTL that a new leader starts from: the checkpointed remaining TTL, else the full TTL. */
  get fullTimeS(): number {
    return this.remainingTtlS > 0 ? this.remainingTtlS : this.ttlS;
  }
}
