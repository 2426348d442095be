import type { Spool } from '../base/spool.ts';
import { RangeBudget } from './range/range-budget.ts';
import { BacklogMemory } from './watch/response-backlog.ts';

/** The memory for responses, as the store and the watch hub see it. It outlives a store. */
export interface ResponseRoom {
  /** Ranges in progress. Pages have their own budget, so that they do not wait for long lists. */
  readonly pages: RangeBudget;
  readonly lists: RangeBudget;
  readonly backlogs: BacklogMemory;
  /** A new spool, for a response that may become long. Without one, it stays in memory. */
  spool(isForWrite?: boolean): Spool | undefined;
  /** Whether a response of `bytes` may be sent now. */
  hasRoomFor(bytes: number): boolean;
  /** Resolves when a response of `bytes` may be sent, or when `isAbandoned` returns true. */
  wait(bytes: number, isAbandoned: () => boolean): Promise<void>;
}

/** For a store without clients: nothing waits, is spooled, or is kept in a backlog. */
export function unlimitedRoom(): ResponseRoom {
  return {
    pages: new RangeBudget(Infinity),
    lists: new RangeBudget(Infinity),
    backlogs: new BacklogMemory(() => 0),
    spool: () => undefined,
    hasRoomFor: () => true,
    wait: () => Promise.resolve(),
  };
}
