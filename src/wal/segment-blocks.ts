/** Reads a segment in blocks of whole records, without blocking, while it may still be written. */
import type { BackgroundFiles } from '../base/ports/file-system.ts';
import { FRAME_HEADER_BYTES, paddingFor, readFrameHeader } from './record.ts';
import { formatSegmentName, type SegmentName, segmentPath } from './segment-name.ts';
import { type LogRecord, SegmentReader } from './segment-reader.ts';

/** The start of a record. */
export interface RecordPosition {
  readonly segment: SegmentName;
  readonly offset: number;
  /** The running checksum before the record; undefined to trust the segment's crc record. */
  readonly crc: number | undefined;
}

export interface BlockSource {
  readonly files: BackgroundFiles;
  readonly directory: string;
  /** The size of one read, at least that of a segment's header. A larger record is a block of its own. */
  readonly blockBytes: number;
}

/** The records of one read. Each is verified only when it is taken: the last may be half written. */
export class SegmentBlock {
  readonly #start: RecordPosition;
  readonly #bytes: Uint8Array;
  readonly #reader: SegmentReader;
  #isAtEnd = false;

  /** Rejects with FileError. The file is open only during the call, so it may be purged at any time. */
  static async read(source: BlockSource, start: RecordPosition): Promise<SegmentBlock> {
    const file = await source.files.open(segmentPath(source.directory, start.segment), 'read');
    const read = async (length: number): Promise<Uint8Array> => {
      const bytes = new Uint8Array(Math.max(0, Math.min(length, file.initialBytes - start.offset)));
      return bytes.subarray(0, await file.read(bytes, start.offset));
    };
    try {
      const bytes = await read(source.blockBytes);
      const firstBytes = frameBytesAt(bytes, 0);
      const isCut = bytes.length === source.blockBytes && firstBytes > bytes.length;
      return new SegmentBlock(start, isCut ? await read(firstBytes) : bytes);
    } finally {
      await file.close();
    }
  }

  private constructor(start: RecordPosition, bytes: Uint8Array) {
    this.#start = start;
    this.#bytes = bytes;
    const view = (position: number, length: number): Uint8Array =>
      bytes.subarray(position - start.offset, position - start.offset + length);
    const name = formatSegmentName(start.segment);
    this.#reader = new SegmentReader({ ...start, window: { view }, name, isLast: false });
  }

  /** The position after the last record that was taken. */
  get position(): RecordPosition {
    const { offset, crc } = this.#reader;
    return { segment: this.#start.segment, offset, crc };
  }

  /** Whether {@link next} has met the end of the segment, rather than that of the block. */
  get isAtEnd(): boolean {
    return this.#isAtEnd;
  }

  /** The next record, whose data stays valid. Throws WalError as {@link SegmentReader} does. */
  next(): LogRecord | undefined {
    const at = this.#reader.offset - this.#start.offset;
    if (at > 0 && at + frameBytesAt(this.#bytes, at) > this.#bytes.length) return undefined;
    const record = this.#reader.next();
    this.#isAtEnd = record === undefined;
    return record;
  }
}

/** The length of the frame at `at`; that of a length field, if it is cut or invalid. */
function frameBytesAt(bytes: Uint8Array, at: number): number {
  if (at + FRAME_HEADER_BYTES > bytes.length) return FRAME_HEADER_BYTES;
  const header = new DataView(bytes.buffer, bytes.byteOffset + at, FRAME_HEADER_BYTES);
  const recordBytes = readFrameHeader(header) ?? 0;
  return FRAME_HEADER_BYTES + recordBytes + paddingFor(recordBytes);
}
