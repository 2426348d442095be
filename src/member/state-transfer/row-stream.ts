/**
 * The row stream: the format in which etcd-ts members send each other a snapshot. Unlike a bbolt
 * file, it is written without measuring the state first, and imported while it arrives.
 *
 *     rows   bucket (1 byte), key length, value length, key, value; by bucket and key
 *     end    a row of bucket 0 without key and value
 *     CRC-32C of all bytes before it
 *
 * Lengths and the checksum have 32 bits, little-endian. Buckets are numbered as in the backend.
 */

import { concatBytes, EMPTY_BYTES, readU32Le } from '../../base/bytes.ts';
import { crc32c } from '../../base/crc32c.ts';
import { type BackendRow, Bucket, NAMED_BUCKETS } from '../../base/ports/backend.ts';
import { SnapshotError } from './snapshot-error.ts';

const HEADER_BYTES = 9;
const CHECKSUM_BYTES = 4;
const END = 0;
/** The CRC-32C of any bytes that are followed by their own CRC-32C. */
const CRC_RESIDUE = 0x4867_4bc7;
/** Larger than any row that a raft message can create. */
export const STREAM_ROW_BYTES_MAX: number = 1 << 30;
const REVISION_KEY_LENGTHS = [17, 18];
const BUCKETS: ReadonlySet<number> = new Set(NAMED_BUCKETS.map(([, bucket]) => bucket));

interface RowSource {
  rows(bucket: string): AsyncIterable<readonly BackendRow[]> | Iterable<readonly BackendRow[]>;
}

/** The stream without its checksum, as lists of parts, each valid until the next is requested. */
export async function* encodeRows(
  source: RowSource,
  yieldTurn: () => Promise<void>,
): AsyncGenerator<Uint8Array[], void, undefined> {
  for (const [name, bucket] of NAMED_BUCKETS) {
    for await (const rows of source.rows(name)) {
      const headers = Buffer.allocUnsafe(rows.length * HEADER_BYTES);
      const parts: Uint8Array[] = [];
      let at = 0;
      for (const { key, value } of rows) {
        headers[at] = bucket;
        headers.writeUInt32LE(key.length, at + 1);
        headers.writeUInt32LE(value.length, at + 5);
        parts.push(headers.subarray(at, at + HEADER_BYTES), key, value);
        at += HEADER_BYTES;
      }
      yield parts;
      await yieldTurn();
    }
  }
  yield [new Uint8Array(HEADER_BYTES)];
}

/** Computes the checksum that follows the rows. */
export class RowChecksum {
  #crc = 0;

  update(bytes: Uint8Array): void {
    this.#crc = crc32c(bytes, this.#crc);
  }

  digest(): Uint8Array {
    const bytes = Buffer.alloc(CHECKSUM_BYTES);
    bytes.writeUInt32LE(this.#crc);
    return bytes;
  }

  /** Whether the bytes so far end with their own checksum. */
  get isValid(): boolean {
    return this.#crc === CRC_RESIDUE;
  }
}

/** Receives a row as views, which are valid only during the call. */
export type OnRow = (bucket: Bucket, key: Uint8Array, value: Uint8Array) => void;

/**
 * An incremental decoder that accepts any chunk boundaries. Rows are unverified until {@link end}
 * has returned. Methods throw SNAPSHOT_BAD_STREAM.
 */
export class RowStreamDecoder {
  readonly #onRow: OnRow;
  readonly #checksum = new RowChecksum();
  /** The beginning of a field that continues in the next chunk. */
  #partial: Uint8Array[] = [];
  #partialBytes = 0;
  #expected: 'head' | 'row' | 'checksum' | 'nothing' = 'head';
  #fieldBytes = HEADER_BYTES;
  #bucket = END;
  #keyBytes = 0;

  constructor(onRow: OnRow) {
    this.#onRow = onRow;
  }

  /** The caller may reuse `chunk` afterwards. */
  push(chunk: Uint8Array): void {
    this.#checksum.update(chunk);
    for (let at = 0; at < chunk.length;) {
      const end = at + this.#fieldBytes - this.#partialBytes;
      if (end > chunk.length) {
        this.#partial.push(Uint8Array.prototype.slice.call(chunk, at));
        this.#partialBytes += chunk.length - at;
        return;
      }
      this.#decode(this.#joinPartial(chunk.subarray(at, end)));
      at = end;
    }
  }

  end(): void {
    if (this.#expected !== 'nothing') throw badStream('it is truncated');
    if (!this.#checksum.isValid) throw badStream('checksum mismatch');
  }

  #joinPartial(last: Uint8Array): Uint8Array {
    if (this.#partialBytes === 0) return last;
    const field = concatBytes([...this.#partial, last]);
    this.#partial = [];
    this.#partialBytes = 0;
    return field;
  }

  #decode(field: Uint8Array): void {
    switch (this.#expected) {
      case 'head':
        return this.#decodeHeader(field);
      case 'row': {
        const key = field.subarray(0, this.#keyBytes);
        const value = field.length === key.length ? EMPTY_BYTES : field.subarray(key.length);
        this.#onRow(this.#bucket as Bucket, key, value);
        return this.#expect('head', HEADER_BYTES);
      }
      case 'checksum':
        return this.#expect('nothing', 1);
      case 'nothing':
        throw badStream('unexpected data after its end');
    }
  }

  #decodeHeader(header: Uint8Array): void {
    const bucket = header[0] as number;
    const keyBytes = readU32Le(header, 1);
    const rowBytes = keyBytes + readU32Le(header, 5);
    if (bucket === END && rowBytes === 0) return this.#expect('checksum', CHECKSUM_BYTES);
    if (!BUCKETS.has(bucket) || bucket < this.#bucket)
      throw badStream(`unknown or out-of-order bucket ${bucket}`);
    const isKey = bucket === Bucket.key ? REVISION_KEY_LENGTHS.includes(keyBytes) : keyBytes > 0;
    if (!isKey) throw badStream(`invalid key size of ${keyBytes} bytes`);
    if (rowBytes > STREAM_ROW_BYTES_MAX) throw badStream(`a row of ${rowBytes} bytes is too large`);
    this.#bucket = bucket;
    this.#keyBytes = keyBytes;
    this.#expect('row', rowBytes);
  }

  #expect(field: 'head' | 'row' | 'checksum' | 'nothing', bytes: number): void {
    this.#expected = field;
    this.#fieldBytes = bytes;
  }
}

function badStream(reason: string): SnapshotError {
  return new SnapshotError('SNAPSHOT_BAD_STREAM', `invalid snapshot stream: ${reason}`);
}
