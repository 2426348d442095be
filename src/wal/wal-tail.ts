import type { LogIndex } from '../base/ids.ts';
import type { HardState } from '../pb/index.ts';
import type { WalPosition } from './wal-position.ts';

/** The write position of the WAL, and how much of it is durable. */
export interface WalTail {
  /** Sequence number of the last segment. */
  sequence: number;
  /** Byte offset of the next record in that segment. */
  offset: number;
  /** CRC-32C of the data of all records so far. */
  crc: number;
  lastIndex: LogIndex;
  /** The last hard state written. */
  hardState: HardState;
  /** The last durable commit index; at most `hardState.commit`. */
  syncedCommit: LogIndex;
  /** Index of the newest recorded snapshot. */
  snapshotIndex: LogIndex;
  /** Index of the newest snapshot that a restart can certainly use; at most `syncedCommit`. */
  startIndex: LogIndex;
  /** Whether everything written has been synced. */
  isSynced: boolean;
  /** Moving average of the size of an append. */
  meanAppendBytes: number;
}

/** The tail after `createWal` or `openWal`, all of which is durable. */
export function tailOf(position: WalPosition): WalTail {
  const { segment, offset, crc, lastIndex, hardState, snapshotIndex } = position;
  return {
    sequence: segment.sequence,
    offset,
    crc,
    lastIndex,
    hardState,
    syncedCommit: hardState.commit,
    snapshotIndex,
    startIndex: snapshotIndex,
    isSynced: true,
    meanAppendBytes: 0,
  };
}
