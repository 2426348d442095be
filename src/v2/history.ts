/** The most recent events, for watches that start at a past index. */
import { assert } from '../base/assert.ts';
import { TreeError } from './errors.ts';
import { indexOf, isRemoval, type TreeEvent } from './event.ts';
import { isBelow } from './paths.ts';

/** Capacity of the event history. */
export const HISTORY_EVENTS = 1000;

/** What a watch covers: one node or, if recursive, its whole subtree. */
export interface Scope {
  readonly path: string;
  readonly isRecursive: boolean;
}

export class EventHistory {
  /** Ring buffer, indexed by event index modulo {@link HISTORY_EVENTS}. */
  readonly #events: (TreeEvent | undefined)[] = [];

  add(event: TreeEvent): void {
    this.#events[indexOf(event) % HISTORY_EVENTS] = event;
  }

  at(index: number): TreeEvent | undefined {
    const event = this.#events[index % HISTORY_EVENTS];
    return event !== undefined && indexOf(event) === index ? event : undefined;
  }

  /**
   * The first event in `scope` with an index in `[since, last]`, where `last` is the current index.
   * Throws TreeError 401 if `since` is older than the history.
   */
  first(scope: Scope, since: number, last: number): TreeEvent | undefined {
    assert(since > 0, 'the index must be positive');
    const oldest = Math.max(1, last - HISTORY_EVENTS + 1);
    if (since < oldest) {
      throw new TreeError(401, `the requested history has been cleared [${oldest}/${since}]`);
    }
    for (let index = since; index <= last; index++) {
      const event = this.at(index);
      if (event !== undefined && !event.isRefresh && isIn(scope, event)) return event;
    }
    return undefined;
  }
}

/** Whether an event affects a node in `scope`, or deletes one of its ancestors. */
export function isIn({ path, isRecursive }: Scope, event: TreeEvent): boolean {
  const at = event.node.path;
  if (at === path) return true;
  if (isRecursive && isBelow(at, path)) return true;
  return isRemoval(event) && event.node.isDirectory && isBelow(path, at);
}
