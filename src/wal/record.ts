/**
 * The WAL record format. On disk each record is stored in a frame: an 8-byte length field, the
 * record, and zero padding to a multiple of 8 bytes, so that no length field crosses a disk sector.
 * The record is the message walpb.Record {type = 1, crc = 2, data = 3}. It is encoded directly into
 * its frame, and parsed strictly.
 */
import { assert } from '../base/assert.ts';
import { EMPTY_BYTES } from '../base/bytes.ts';
import { Reader, WireError } from '../pb/index.ts';

export const RecordType = { metadata: 1, entry: 2, state: 3, crc: 4, snapshot: 5 } as const;

/** Bytes of a frame's length field, and the alignment of frames. */
export const FRAME_HEADER_BYTES = 8;

/** Tags of the record's three fields. */
export const RecordTag = { type: 0x08, crc: 0x10, data: 0x1a } as const;

/** The top byte of a length field is `PADDED | paddingBytes`, or zero if there is no padding. */
const PADDED = 0x80;
const TWO_TO_32 = 0x1_0000_0000;

/** Number of padding bytes after a record of this length. */
export function paddingFor(recordBytes: number): number {
  return -recordBytes & (FRAME_HEADER_BYTES - 1);
}

export function writeFrameHeader(target: DataView, at: number, recordBytes: number): void {
  assert(
    recordBytes > 0 && recordBytes < TWO_TO_32,
    "a record's length must be positive, and fit in 32 bits",
  );
  target.setUint32(at, recordBytes, true);
  target.setUint32(at + 4, paddingFlags(recordBytes) << 24, true);
}

/** Returns the record length, 0 if there is no record, or undefined if the field is invalid. */
export function readFrameHeader(source: DataView): number | undefined {
  const low = source.getUint32(0, true);
  const high = source.getUint32(4, true);
  if (high >>> 24 !== paddingFlags(low)) return undefined;
  return (high & 0x00ff_ffff) * TWO_TO_32 + low;
}

function paddingFlags(recordBytes: number): number {
  const padding = paddingFor(recordBytes);
  return padding === 0 ? 0 : PADDED | padding;
}

/** A record that fills its frame exactly. Fields that are zero may be missing (etcd 3.7). */
export interface ParsedRecord {
  readonly type: number;
  readonly crc: number;
  /** A view of the input. */
  readonly data: Uint8Array;
}

/**
 * Parses a record of `recordBytes` from `frame`, which contains the record and its padding.
 * - `cut`: the bytes are a valid prefix of such a record, but are truncated.
 * - `malformed`: the bytes contradict the length, or are not a record.
 */
export function parseRecord(
  frame: Uint8Array,
  recordBytes: number,
): ParsedRecord | 'cut' | 'malformed' {
  const isTruncated = frame.length < recordBytes + paddingFor(recordBytes);
  const reader = new Reader(frame, 0, Math.min(frame.length, recordBytes));
  let [type, crc, data] = [0, 0, EMPTY_BYTES];
  try {
    while (!reader.done) {
      const tag = reader.tag();
      if (tag === RecordTag.type) type = reader.uint32();
      else if (tag === RecordTag.crc) crc = reader.uint32();
      else if (tag === RecordTag.data) data = reader.bytes();
      else return 'malformed';
    }
  } catch (error) {
    if (!(error instanceof WireError)) throw error;
    return isTruncated && error.code === 'WIRE_TRUNCATED' ? 'cut' : 'malformed';
  }
  return isTruncated ? 'cut' : { type, crc, data };
}
