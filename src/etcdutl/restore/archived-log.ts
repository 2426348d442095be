/**
 * Reads the raft entries after a snapshot from the log segments of a history, and verifies that
 * they form an unbroken hash chain (BACKUP-I3).
 */
import type { LogIndex } from '../../base/ids.ts';
import { BackupError } from '../../features/backup/backup-error.ts';
import type { SegmentFile } from '../../features/backup/catalog.ts';
import { type ArchivedEntry, entriesOf, readSegment } from '../../features/backup/log-segment.ts';
import { type BackupStore, isLost } from '../../features/backup/store.ts';

export interface BackupSource {
  readonly backup: BackupStore;
  /** age private keys. */
  readonly identities: readonly string[];
}

/**
 * Yields consecutive entries from `baseIndex + 1` on; `segments` must be in log order. Segments are
 * downloaded on demand, so a defect beyond the point where the caller stops does no harm.
 *
 * Segments written by different members may overlap, so a bad one is skipped in case another has
 * the same entries. If none does, this throws BACKUP_DAMAGED or BACKUP_MISSING after the last entry
 * before the gap. It never yields an entry after a gap.
 */
export async function* archivedEntries(
  segments: readonly SegmentFile[],
  baseIndex: LogIndex,
  source: BackupSource,
): AsyncIterable<ArchivedEntry> {
  const chain: Chain = { baseIndex, reached: baseIndex, hashes: new Set(['']) };
  let defect: BackupError | undefined;
  for (const file of segments.filter(({ index }) => index > baseIndex)) {
    let entries: ArchivedEntry[];
    try {
      entries = await nextEntries(file, chain, source);
    } catch (error) {
      if (!isLost(error)) throw error;
      // Keep the first error, which is the cause: later segments fail only because of the gap.
      if (file.index > chain.reached) defect ??= error;
      continue;
    }
    defect = undefined;
    yield* entries;
  }
  if (defect !== undefined) throw defect;
}

/** The segments that have been accepted so far. */
interface Chain {
  readonly baseIndex: LogIndex;
  /** The last index that they, or the snapshot, cover. */
  reached: LogIndex;
  /**
   * Their hashes: the valid values of the next segment's `previous`. Includes the empty string,
   * which format 1 uses, as does the first segment of a series that is not linked to its ancestor.
   */
  readonly hashes: Set<string>;
}

/** Verifies a segment, adds it to `chain`, and returns its entries after `chain.reached`. */
async function nextEntries(
  { name, index, firstIndex = 0 }: SegmentFile,
  chain: Chain,
  { backup, identities }: BackupSource,
): Promise<ArchivedEntry[]> {
  const { baseIndex, reached, hashes } = chain;
  const checkFirst = (first: LogIndex): void => {
    if (first > reached + 1)
      throw corruption(`the backup lacks raft log entries before entry ${first}`);
  };
  checkFirst(firstIndex);
  const segment = await readSegment(backup, name);
  // A segment that directly follows or spans the snapshot has no predecessor to check against.
  if (firstIndex > baseIndex + 1 && !hashes.has(segment.header.previous))
    throw corruption(`${name} does not continue the previous log segment`);
  const entries = await entriesOf(segment, identities);
  // Again by content, because file names of format 1 lack the first index.
  checkFirst(entries[0]?.index ?? 0);
  hashes.add(segment.hash);
  chain.reached = Math.max(reached, index);
  return entries.filter((one) => one.index > reached);
}

function corruption(message: string): BackupError {
  return new BackupError('BACKUP_DAMAGED', message);
}
