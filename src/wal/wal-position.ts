import type { LogIndex } from '../base/ids.ts';
import type { HardState } from '../pb/index.ts';
import type { SegmentName } from './segment-name.ts';

/**
 * Everything a writer needs to continue at the end of a WAL. Plain data, so that it can be posted
 * to another thread.
 */
export interface WalPosition {
  readonly directory: string;
  /** The last segment. */
  readonly segment: SegmentName;
  /** Byte offset of the next record in that segment. */
  readonly offset: number;
  /** Running checksum. */
  readonly crc: number;
  /** The metadata in every segment's header: an encoded WalMetadata, opaque here. */
  readonly metadata: Uint8Array;
  readonly hardState: HardState;
  /** Index of the last entry or snapshot written. */
  readonly lastIndex: LogIndex;
  /** Index of the snapshot at which the WAL was opened. Earlier entries are not needed. */
  readonly snapshotIndex: LogIndex;
}
