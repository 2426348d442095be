import type { FileSystem } from '../base/ports/file-system.ts';
import { HardState, WalSnapshot } from '../pb/index.ts';
import { decodeRecord } from './log-contents.ts';
import { readLog } from './read-log.ts';
import { RecordType } from './record.ts';
import { listSegments } from './segment-name.ts';

/**
 * The snapshots a start may use, oldest first: those recorded in the log and not beyond its last
 * commit index. Reads all segments; an interrupted write at the end is passed over, as opening
 * repairs it. Throws WalError.
 */
export function validSnapshots(files: FileSystem, directory: string): WalSnapshot[] {
  const found: WalSnapshot[] = [];
  let commit = 0;
  readLog({ files, directory }, listSegments(files, directory), (record) => {
    if (record.type === RecordType.state) commit = decodeRecord(HardState, record).commit;
    if (record.type !== RecordType.snapshot) return;
    found.push(decodeRecord(WalSnapshot, record));
  });
  return found.filter((snapshot) => snapshot.index <= commit);
}
