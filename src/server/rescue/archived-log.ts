/** Reads the entries after a snapshot from the segments of a history, and checks the chain of their hashes. */
import type { LogIndex } from '../../base/ids.ts';
import type { SegmentFile } from '../care/backup/catalog.ts';
import { type ArchivedEntry, entriesOf, readSegment } from '../care/backup/log-segment.ts';
import { type BackupStore, isLost } from '../care/backup/store.ts';
import { CareError } from '../care/chore.ts';

export interface BackupSource {
  readonly backup: BackupStore;
  /** age private keys. */
  readonly identities: readonly string[];
}

/**
 * Yields consecutive entries from `baseIndex + 1` on. Segments of two members may overlap, and then one can stand in for
 * the other. Throws BACKUP_DAMAGED at the first entry that no intact segment has.
 */
export async function* archivedEntries(
  segments: readonly SegmentFile[],
  baseIndex: LogIndex,
  { backup, identities }: BackupSource,
): AsyncIterable<ArchivedEntry> {
  const hashes = new Set(['']);
  let reached = baseIndex;
  let defect: string | undefined;
  for (const { name, index, firstIndex = 0 } of segments) {
    if (index <= baseIndex) continue;
    if (firstIndex > reached + 1) {
      defect ??= `the log before entry ${firstIndex} is missing`;
      continue;
    }
    let entries: ArchivedEntry[];
    try {
      const segment = await readSegment(backup, name);
      if (firstIndex > baseIndex + 1 && !hashes.has(segment.header.previous))
        throw damaged(`${name} does not continue the segment before it`);
      entries = await entriesOf(segment, identities);
      const first = entries[0]?.index ?? 0;
      if (first > reached + 1) throw damaged(`the log before entry ${first} is missing`);
      hashes.add(segment.hash);
    } catch (error) {
      if (!isLost(error)) throw error;
      if (index > reached) defect ??= (error as Error).message;
      continue;
    }
    yield* entries.filter((one) => one.index > reached);
    reached = Math.max(reached, index);
    defect = undefined;
  }
  if (defect !== undefined && reached < (segments.at(-1)?.index ?? 0)) throw damaged(defect);
}

function damaged(message: string): CareError {
  return new CareError('BACKUP_DAMAGED', message);
}
