/** Reads the entries after a snapshot from the segments of a history, and checks the chain of their hashes. */
import type { LogIndex } from '../../../base/ids.ts';
import { BackupError } from '../archive/backup-error.ts';
import type { SegmentFile } from '../archive/catalog.ts';
import { type ArchivedEntry, entriesOf, readSegment } from '../archive/log-segment.ts';
import { type BackupStore, isLost } from '../archive/store.ts';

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
      if (file.index > chain.reached) defect ??= error;
      continue;
    }
    defect = undefined;
    yield* entries;
  }
  if (defect !== undefined) throw defect;
}

/** How far the segments that were read lead. */
interface Chain {
  readonly baseIndex: LogIndex;
  reached: LogIndex;
  /** Of those segments. The empty one stands before a series that could not be linked to its ancestor. */
  readonly hashes: Set<string>;
}

/** Adds a segment to `chain`, and resolves to its entries that are new. */
async function nextEntries(
  { name, index, firstIndex = 0 }: SegmentFile,
  chain: Chain,
  { backup, identities }: BackupSource,
): Promise<ArchivedEntry[]> {
  const { baseIndex, reached, hashes } = chain;
  const checkFirst = (first: LogIndex): void => {
    if (first > reached + 1) throw corruption(`the log before entry ${first} is missing`);
  };
  checkFirst(firstIndex);
  const segment = await readSegment(backup, name);
  if (firstIndex > baseIndex + 1 && !hashes.has(segment.header.previous))
    throw corruption(`${name} does not continue the segment before it`);
  const entries = await entriesOf(segment, identities);
  // Names of format 1 do not have the first index.
  checkFirst(entries[0]?.index ?? 0);
  hashes.add(segment.hash);
  chain.reached = Math.max(reached, index);
  return entries.filter((one) => one.index > reached);
}

function corruption(message: string): BackupError {
  return new BackupError('BACKUP_DAMAGED', message);
}
