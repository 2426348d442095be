import { Entry, HardState, WalSnapshot } from '../pb/index.ts';
import { decodeRecord } from './log-contents.ts';
import type { ReadWalOptions } from './open-wal.ts';
import { readLog } from './read-log.ts';
import { RecordType } from './record.ts';
import { listSegments, segmentAt } from './segment-name.ts';
import type { LogRecord } from './segment-reader.ts';
import { asWalError } from './wal-error.ts';

/**
 * Returns the contiguous committed entries up to the snapshot `start` that are still stored in its
 * segment and the previous one. Returns none if the snapshot was received from a leader. Throws
 * WalError.
 */
export function entriesBefore({ files, directory, start }: ReadWalOptions): Entry[] {
  const entries: Entry[] = [];
  const positionOf = (index: number): number => index - (entries[0]?.index ?? index);
  let commit = 0;
  const replay = (record: LogRecord): void => {
    if (record.type === RecordType.entry) {
      const entry = decodeRecord(Entry, record, record.data.slice());
      const position = positionOf(entry.index);
      entries.length = position < 0 || position > entries.length ? 0 : position;
      entries.push(entry);
    } else if (record.type === RecordType.snapshot) {
      // The entries before a leader's snapshot may never have been committed.
      const { index, term } = decodeRecord(WalSnapshot, record);
      const position = positionOf(index);
      if (position >= 0 && entries[position]?.term !== term) entries.length = 0;
    } else if (record.type === RecordType.state) {
      ({ commit } = decodeRecord(HardState, record));
    }
  };
  try {
    const all = listSegments(files, directory);
    const at = segmentAt(all, start.index);
    readLog({ files, directory }, all.slice(Math.max(0, at - 1), at + 1), replay);
    // Until an entry is committed, `--force-new-cluster` can replace it by one of the same term.
    for (const segment of all.slice(at + 1))
      if (commit < start.index) readLog({ files, directory }, [segment], replay);
  } catch (error) {
    throw asWalError(error);
  }
  const last = positionOf(start.index);
  return entries[last]?.term === start.term ? entries.slice(0, last + 1) : [];
}
