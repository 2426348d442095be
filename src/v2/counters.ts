/** How often each kind of request has succeeded and failed, for `/v2/stats/store` and `/metrics`. */
import type { TreeEvent, WriteAction } from './event.ts';

export class TreeCounters {
  gets = { good: 0, failed: 0 };
  sets = { good: 0, failed: 0 };
  deletes = { good: 0, failed: 0 };
  updates = { good: 0, failed: 0 };
  creates = { good: 0, failed: 0 };
  swaps = { good: 0, failed: 0 };
  comparedDeletes = { good: 0, failed: 0 };
  expired = 0;
  /** The recursive reads among `gets`, failed or not. */
  recursiveGets = 0;
  watchRequests = 0;

  /** Counts a committed event, whichever member proposed it. */
  recordEvent({ action }: TreeEvent): void {
    if (action === 'expire') this.expired++;
    else this.#of(action).good++;
  }

  /** Counts a write through this member that failed with a TreeError. */
  countFailure(action: Exclude<WriteAction, 'expire'>): void {
    this.#of(action).failed++;
  }

  #of(action: Exclude<WriteAction, 'expire'>): { good: number; failed: number } {
    switch (action) {
      case 'set':
        return this.sets;
      case 'create':
        return this.creates;
      case 'update':
        return this.updates;
      case 'compareAndSwap':
        return this.swaps;
      case 'delete':
        return this.deletes;
      case 'compareAndDelete':
        return this.comparedDeletes;
    }
  }
}
