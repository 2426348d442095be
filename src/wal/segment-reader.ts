import { isZero } from '../base/bytes.ts';
import { crc32c } from '../base/crc32c.ts';
import type { FileWindow } from './file-window.ts';
import {
  FRAME_HEADER_BYTES,
  type ParsedRecord,
  paddingFor,
  parseRecord,
  RecordType,
  readFrameHeader,
} from './record.ts';
import { looksTorn, SECTOR_BYTES } from './torn-write.ts';
import { WalError, type WalErrorCode } from './wal-error.ts';

/** Every segment starts with a crc and a metadata record, which are synced before it is renamed. */
const HEADER_RECORDS = 2;

/** A valid record and its location. */
export interface LogRecord {
  readonly type: number;
  /** A view that the next read invalidates. */
  readonly data: Uint8Array;
  readonly file: string;
  readonly offset: number;
}

export interface SegmentReaderOptions {
  readonly window: Pick<FileWindow, 'view'>;
  /** The start of a record after the segment's header; absent for the start of the segment. */
  readonly offset?: number;
  /** Base name of the file, for errors. */
  readonly name: string;
  /**
   * Running checksum before the first record to read; undefined to trust this segment's crc
   * record.
   */
  readonly crc: number | undefined;
  /** Only the last segment can end in a torn write. */
  readonly isLast: boolean;
}

/** Reads the records of one segment in order, checking frames, checksums and layout. */
export class SegmentReader {
  readonly #window: Pick<FileWindow, 'view'>;
  readonly #name: string;
  readonly #isLast: boolean;
  #crc: number | undefined;
  #offset: number;
  #records: number;

  constructor(options: SegmentReaderOptions) {
    this.#window = options.window;
    this.#offset = options.offset ?? 0;
    this.#records = this.#offset === 0 ? 0 : HEADER_RECORDS;
    this.#name = options.name;
    this.#isLast = options.isLast;
    this.#crc = options.crc;
  }

  /** Byte offset after the last valid record. */
  get offset(): number {
    return this.#offset;
  }

  /** Running checksum after the last valid record. */
  get crc(): number {
    return this.#crc ?? 0;
  }

  /**
   * The next record, undefined at the end. Throws WAL_TORN, WAL_CRC_MISMATCH and WAL_CORRUPT;
   * the reader must not be used after that.
   */
  next(): LogRecord | undefined {
    const recordBytes = this.#frameHeader();
    if (recordBytes === 0) {
      if (this.#records >= HEADER_RECORDS) return undefined;
      throw this.#error('WAL_CORRUPT', 'wal: segment has no header');
    }
    const frameBytes = recordBytes + paddingFor(recordBytes);
    const start = this.#offset + FRAME_HEADER_BYTES;
    const frame = this.#window.view(start, frameBytes);
    const record = parseRecord(frame, recordBytes);
    if (typeof record === 'string') {
      throw this.#tornOr({ frame, record }, this.#error('WAL_CORRUPT', `wal: ${record} record`));
    }
    this.#requireLayout(record);
    this.#verifyCrc(record, frame);
    const { type, data } = record;
    const found: LogRecord = { type, data, file: this.#name, offset: this.#offset };
    this.#offset = start + frameBytes;
    this.#records++;
    return found;
  }

  /** Length of the next record, 0 at the end of the log. */
  #frameHeader(): number {
    const header = this.#window.view(this.#offset, FRAME_HEADER_BYTES);
    if (header.length === 0) return 0;
    if (header.length < FRAME_HEADER_BYTES) {
      const error = this.#error('WAL_CORRUPT', 'wal: truncated length field');
      throw this.#tornOr({ frame: header, record: 'cut' }, error);
    }
    const recordBytes = readFrameHeader(
      new DataView(header.buffer, header.byteOffset, FRAME_HEADER_BYTES),
    );
    if (recordBytes === undefined) throw this.#error('WAL_CORRUPT', 'wal: malformed length field');
    if (recordBytes === 0) this.#requireZeroSector();
    return recordBytes;
  }

  /**
   * Throws unless the rest of the sector is zero. Sector writes are atomic, so a length field that
   * was never written is followed only by zeros in its sector. Anything else means that the field
   * was corrupted, and its record may have been acknowledged.
   */
  #requireZeroSector(): void {
    const rest = this.#window.view(this.#offset, SECTOR_BYTES - (this.#offset % SECTOR_BYTES));
    if (isZero(rest)) return;
    throw this.#error('WAL_CORRUPT', 'wal: record has data, but a length of 0');
  }

  /**
   * Checksums do not cover record types, so check that the header records come first, and only
   * there.
   */
  #requireLayout(record: ParsedRecord): void {
    const isCrc = record.type === RecordType.crc;
    const isMetadata = record.type === RecordType.metadata;
    if (isCrc === (this.#records === 0) && isMetadata === (this.#records === 1)) return;
    throw this.#error(
      'WAL_CORRUPT',
      `wal: record of type ${record.type} at an unexpected position`,
    );
  }

  #verifyCrc(record: ParsedRecord, frame: Uint8Array): void {
    if (record.type === RecordType.crc) this.#crc ??= record.crc;
    const computed = crc32c(record.data, this.#crc);
    if (computed !== record.crc) {
      const text = `walpb: crc mismatch: expected: ${record.crc.toString(16)} computed: ${computed.toString(16)}`;
      throw this.#tornOr({ frame, record }, this.#error('WAL_CRC_MISMATCH', text));
    }
    this.#crc = computed;
  }

  /** Returns WAL_TORN if a torn write explains the bad record, otherwise `error`. */
  #tornOr(
    found: { frame: Uint8Array; record: ParsedRecord | 'cut' | 'malformed' },
    error: WalError,
  ): WalError {
    const canBeTorn = this.#isLast && this.#records >= HEADER_RECORDS;
    if (!canBeTorn) return error;
    if (!looksTorn(found.frame, this.#offset + FRAME_HEADER_BYTES, found.record)) return error;
    return this.#error('WAL_TORN', 'unexpected EOF');
  }

  #error(code: WalErrorCode, message: string): WalError {
    return new WalError(code, message, { location: { file: this.#name, offset: this.#offset } });
  }
}
