/** Locks and elections: the holder is the oldest key under the name. */
import type { Violation } from './history.ts';
import type { Timeline } from './timeline.ts';

/** A response says that `key` held `name` at one of the revisions `from` to `to`. */
export interface HolderFact {
  readonly name: string;
  readonly key: string;
  readonly from: number;
  readonly to: number;
}

export function checkHolders(facts: readonly HolderFact[], timeline: Timeline): Violation[] {
  return facts.flatMap(({ name, key, from, to }) => {
    for (let revision = to; revision >= from; revision--) {
      const queue = timeline.rowsAt({ from: `${name}/`, end: `${name}0` }, revision);
      if (queue.sort((a, b) => a.createRevision - b.createRevision)[0]?.key === key) return [];
    }
    return [{ rule: 'holder', text: `${key} was not the oldest key at ${from} to ${to}` }];
  });
}
