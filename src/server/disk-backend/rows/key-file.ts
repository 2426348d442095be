/**
 * The format of a key file: for the chunks of one row file, their rows without the users' values.
 *
 *     header   magic, number of chunks, size of the file, CRC-32 of the table
 *     table    for each chunk, by offset: its offset and CRC-32; position and CRC-32 of its record
 *     records  rows as in a chunk; a value is the number of omitted bytes, then the KeyValue
 *
 * All numbers have 32 bits, little-endian. A record is used only for a chunk with the offset and
 * checksum that the table names, so a key file that is stale or belongs to other data is harmless.
 */

import { ByteArena } from '../../../base/byte-arena.ts';
import { EMPTY_BYTES, readU32Le } from '../../../base/bytes.ts';
import type { KeyRow } from '../../../base/ports/backend.ts';
import { KeyValue, WireError } from '../../../pb/index.ts';
import { crc32 } from '../../platform/hardware-crc.ts';
import { ROW_HEAD_BYTES, rowBytes, rowCount, rowEnd, rowsOf, writeRow } from './chunk.ts';
import type { ChunkAddress } from './chunk-address.ts';

const MAGIC = 0x3179_656b; // "key1"
export const HEADER_BYTES = 16;
const ENTRY_BYTES = 16;
const OMITTED_BYTES = 4;
/** The largest size of a record relative to its chunk. A chunk without a record is read whole. */
const RECORD_SHARE = 1 / 4;
/** Chunks whose average row is shorter cannot meet RECORD_SHARE, so they are not decoded. */
const ROW_BYTES_MIN = 384;

/** Records live for minutes. In Node's pool, each could keep a buffer of short-lived bytes alive. */
const recordBytes = new ByteArena();

export interface KeyRecord {
  readonly address: ChunkAddress;
  readonly bytes: Uint8Array;
}

/** The record of a chunk; undefined if it would save too little, or a row is not a KeyValue. */
export function recordOf(chunk: Uint8Array): Uint8Array | undefined {
  if (chunk.length < rowCount(chunk) * ROW_BYTES_MIN) return undefined;
  try {
    const rows = rowsOf(chunk).map(({ key, value }) => ({
      key,
      value,
      kv: KeyValue.decode(value),
    }));
    // Saves copying long keys only to drop the record.
    const keyBytes = rows.reduce((sum, { kv }) => sum + kv.key.length, 0);
    if (keyBytes > RECORD_SHARE * chunk.length) return undefined;
    const short = rows.map(({ key, value, kv }) => ({
      key,
      value: withoutValue(kv, value.length),
    }));
    const length = short.reduce((sum, { key, value }) => sum + rowBytes(key, value), 0);
    if (length > RECORD_SHARE * chunk.length) return undefined;
    const record = recordBytes.take(length);
    short.reduce((at, row) => writeRow(record, at, row), 0);
    return record;
  } catch (error) {
    if (error instanceof WireError) return undefined;
    throw error;
  }
}

function withoutValue(whole: KeyValue, wholeBytes: number): Uint8Array {
  const kv = KeyValue.encode({ ...whole, value: EMPTY_BYTES });
  const value = Buffer.allocUnsafe(OMITTED_BYTES + kv.length);
  value.writeInt32LE(wholeBytes - kv.length);
  value.set(kv, OMITTED_BYTES);
  return value;
}

/** Appends the rows of a record, whose checksum must have been verified, to `rows`. */
export function addKeyRows(record: Uint8Array, rows: KeyRow[]): void {
  const { buffer, byteOffset } = record;
  for (let at = 0; at < record.length;) {
    const keyAt = at + ROW_HEAD_BYTES;
    const omittedAt = keyAt + (record[at] as number);
    const valueAt = omittedAt + OMITTED_BYTES;
    at = rowEnd(record, at);
    rows.push({
      key: new Uint8Array(buffer, byteOffset + keyAt, omittedAt - keyAt),
      value: new Uint8Array(buffer, byteOffset + valueAt, at - valueAt),
      omittedBytes: readU32Le(record, omittedAt) | 0,
    });
  }
}

/** `records` must ascend by the offset of their chunks. */
export function encodeKeyFile(records: readonly KeyRecord[]): Uint8Array {
  const tableEnd = HEADER_BYTES + records.length * ENTRY_BYTES;
  const file = Buffer.alloc(records.reduce((sum, { bytes }) => sum + bytes.length, tableEnd));
  const writeWords = (at: number, words: readonly number[]): void => {
    for (const [i, word] of words.entries()) file.writeUInt32LE(word, at + 4 * i);
  };
  let position = tableEnd;
  for (const [i, { address, bytes }] of records.entries()) {
    writeWords(HEADER_BYTES + i * ENTRY_BYTES, [
      address.offset,
      address.crc,
      position,
      crc32(bytes),
    ]);
    file.set(bytes, position);
    position += bytes.length;
  }
  writeWords(0, [
    MAGIC,
    records.length,
    file.length,
    tableCrc(file.subarray(HEADER_BYTES, tableEnd)),
  ]);
  return file;
}

/** The length of the table after `header`; undefined if the key file is invalid or incomplete. */
export function tableBytes(header: Uint8Array, fileBytes: number): number | undefined {
  if (header.length < HEADER_BYTES || readU32Le(header, 0) !== MAGIC) return undefined;
  const bytes = readU32Le(header, 4) * ENTRY_BYTES;
  return readU32Le(header, 8) === fileBytes && HEADER_BYTES + bytes <= fileBytes
    ? bytes
    : undefined;
}

export class KeyTable {
  readonly #table: Uint8Array;
  readonly #fileBytes: number;
  /** The position after the entry that was found last, where the next chunk usually is. */
  #expected = 0;

  /** Undefined if the table is corrupt. */
  static of(header: Uint8Array, table: Uint8Array): KeyTable | undefined {
    if (tableCrc(table) !== readU32Le(header, 12)) return undefined;
    return new KeyTable(table, readU32Le(header, 8));
  }

  private constructor(table: Uint8Array, fileBytes: number) {
    this.#table = table;
    this.#fileBytes = fileBytes;
  }

  /**
   * The address of a chunk's record in the key file; undefined if it has none, and `stale` if the
   * record at its offset is that of another chunk.
   */
  find({ file, offset, crc }: ChunkAddress): ChunkAddress | 'stale' | undefined {
    const table = this.#table;
    const isExpected = this.#expected < table.length && readU32Le(table, this.#expected) === offset;
    const at = isExpected ? this.#expected : this.#search(offset);
    if (at === table.length || readU32Le(table, at) !== offset) return undefined;
    if (readU32Le(table, at + 4) !== crc) return 'stale';
    const start = readU32Le(table, at + 8);
    const next = at + ENTRY_BYTES;
    this.#expected = next;
    const end = next === table.length ? this.#fileBytes : readU32Le(table, next + 8);
    return { file, offset: start, length: end - start, crc: readU32Le(table, at + 12) };
  }

  /** The position of the first entry whose chunk is at or after `offset`. */
  #search(offset: number): number {
    let low = 0;
    for (let high = this.#table.length / ENTRY_BYTES; low < high;) {
      const middle = (low + high) >>> 1;
      if (readU32Le(this.#table, middle * ENTRY_BYTES) < offset) low = middle + 1;
      else high = middle;
    }
    return low * ENTRY_BYTES;
  }
}

function tableCrc(table: Uint8Array): number {
  return table.length === 0 ? 0 : crc32(table);
}
