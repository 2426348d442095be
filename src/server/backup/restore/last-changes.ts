/** Finds the last revisions that changed keys under a prefix. */
import { latin1 } from '../../../base/bytes.ts';
import type { ReadHistory } from './key-history.ts';

const CHANGES = 10;

export interface Change {
  readonly revision: number;
  puts: number;
  deletes: number;
  /** The revisions that had last changed the same keys; 0 if the history has none for a key. */
  readonly previous: Set<number>;
}

/** Oldest first, up to revision `end`; only those whose preceding revision is not compacted. Rejects with RpcError. */
export async function lastChanges(readHistory: ReadHistory, end: number): Promise<Change[]> {
  for (let start = 1; start <= end; ) {
    const changes: Change[] = [];
    const revisions = new Map<string, number>();
    const compactRevision = await readHistory(start, end, ({ key, revision, isDelete }) => {
      let change = changes.at(-1);
      if (change?.revision !== revision) {
        change = { revision, puts: 0, deletes: 0, previous: new Set() };
        if (changes.push(change) > CHANGES) changes.shift();
      }
      change[isDelete ? 'deletes' : 'puts']++;
      const name = latin1(key);
      change.previous.add(revisions.get(name) ?? 0);
      revisions.set(name, revision);
    });
    if (compactRevision === undefined) return changes;
    start = compactRevision + 1;
  }
  return [];
}
