import type { LogIndex } from '../base/ids.ts';
import type { FileSystem } from '../base/ports/file-system.ts';
import { HardState, WalSnapshot } from '../pb/index.ts';
import { decodeRecord } from './log-contents.ts';
import { readLog } from './read-log.ts';
import { RecordType } from './record.ts';
import { listSegments } from './segment-name.ts';

/**
 * The snapshots that a restart may use, oldest first: those recorded in the WAL at or below its
 * last commit index, like etcd's `ValidSnapshotEntries`. Reads all segments, or with `fromIndex`
 * only those needed to restart from that index. A torn write at the tail is skipped, since
 * `openWal` repairs it. Throws WalError.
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
