import { isZero } from '../base/bytes.ts';
import type { ParsedRecord } from './record.ts';

/** The unit that a disk writes atomically. */
export const SECTOR_BYTES = 512;

/** Size of the record prefix that contains the type, the checksum and the data length. */
const RECORD_HEAD_BYTES = 24;

/**
 * Whether a torn write explains a bad last record: either the file ends inside the record, or one
 * of its sectors was never written and is all zeros. Compare etcd's `isTornEntry`.
 *
 * If the record is malformed, a lost sector explains that only if it overlaps the record's first
 * RECORD_HEAD_BYTES. Otherwise the record was written incorrectly, or was corrupted later.
 *
 * @param frame the record and its padding, up to the end of the file
 * @param position the file offset of `frame`
 */
export function looksTorn(
  frame: Uint8Array,
  position: number,
  record: ParsedRecord | 'cut' | 'malformed',
): boolean {
  if (record === 'cut') return true;
  const lost = firstLostSector(frame, position);
  return lost >= 0 && (record !== 'malformed' || lost < RECORD_HEAD_BYTES);
}

/** Offset in `frame` of the first sector whose bytes within `frame` are all zero, or -1. */
function firstLostSector(frame: Uint8Array, position: number): number {
  let start = 0;
  while (start < frame.length) {
    const end = Math.min(start + SECTOR_BYTES - ((position + start) % SECTOR_BYTES), frame.length);
    if (isZero(frame.subarray(start, end))) return start;
    start = end;
  }
  return -1;
}
