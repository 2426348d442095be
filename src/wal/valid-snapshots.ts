import type { LogIndex } from '../base/ids.ts';
import type { FileSystem } from '../base/ports/file-system.ts';
import { HardState, WalSnapshot } from '../pb/index.ts';
import { decodeRecord } from './log-contents.ts';
import { readLog } from './read-log.ts';
import { RecordType } from './record.ts';
import { listSegments } from './segment-name.ts';

/**
 * The snapshots a start may use, oldest first: those recorded in the log and not beyond its last
 * commit index. Reads all segments, or those that a start from the snapshot at `fromIndex` reads.
 * An interrupted write at the end is passed over, as opening repairs it. Throws WalError.
 */
export function validSnapshots(
  files: FileSystem,
  directory: string,
  fromIndex?: LogIndex,
): WalSnapshot[] {
  const all = listSegments(files, directory);
  const first = all.findLastIndex(({ firstIndex }) => firstIndex <= (fromIndex ?? -1));
  const found: WalSnapshot[] = [];
  let commit = 0;
  readLog({ files, directory }, all.slice(Math.max(0, first)), (record) => {
    if (record.type === RecordType.state) commit = decodeRecord(HardState, record).commit;
    if (record.type !== RecordType.snapshot) return;
    found.push(decodeRecord(WalSnapshot, record));
  });
  return found.filter((snapshot) => snapshot.index <= commit);
}
