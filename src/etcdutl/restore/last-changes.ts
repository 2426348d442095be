/** Finds the last revisions that changed keys under a prefix, for an undo without revisions. */
import { latin1 } from '../../base/bytes.ts';
import type { ReadHistory } from './key-history.ts';

/** The number of changes to keep. Those before the last are used to recognize an earlier undo. */
const CHANGES = 10;

/** What one revision did under the prefix. */
export interface Change {
  readonly revision: number;
  puts: number;
  deletes: number;
  /**
   * For each key that it changed, the revision of that key's previous change; 0 if there is none,
   * or it is compacted.
   */
  readonly previous: Set<number>;
}

/**
 * The last changes, oldest first. Reads all uncompacted history of the prefix through revision
 * `end`; changes made after `end` may be included. A change at the compact revision is omitted,
 * because the state before it cannot be read. Rejects with RpcError.
 */
export async function lastChanges(
  readHistory: ReadHistory,
  end: number,
  count: number = CHANGES,
): Promise<Change[]> {
  for (let start = 1; start <= end;) {
    const changes: Change[] = [];
    const revisions = new Map<string, number>();
    const compactRevision = await readHistory(start, end, ({ key, revision, isDelete }) => {
      let change = changes.at(-1);
      if (change?.revision !== revision) {
        change = { revision, puts: 0, deletes: 0, previous: new Set() };
        if (changes.push(change) > count) changes.shift();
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
