/**
 * The format of a chunk: consecutive rows in key order. Each row is the key length (1 byte), the
 * value length (4 bytes, little-endian), the key and the value.
 */
import { compareBytes, readU32Le } from '../../../base/bytes.ts';
import { BackendError, type BackendRow } from '../../../base/ports/backend.ts';

/** The two lengths in front of a row's key and value. */
export const ROW_HEAD_BYTES = 5;
export const KEY_BYTES_MAX = 255;

/** How many bytes a row takes in a chunk. */
export function rowBytes(key: Uint8Array, value: Uint8Array): number {
  return ROW_HEAD_BYTES + key.length + value.length;
}

/** Writes a row at offset `at` of `target`, which must be large enough. Returns the end offset. */
export function writeRow(target: Uint8Array, at: number, { key, value }: BackendRow): number {
  const { length } = value;
  target[at] = key.length;
  target[at + 1] = length;
  target[at + 2] = length >>> 8;
  target[at + 3] = length >>> 16;
  target[at + 4] = length >>> 24;
  const keyAt = at + ROW_HEAD_BYTES;
  target.set(key, keyAt);
  target.set(value, keyAt + key.length);
  return keyAt + key.length + length;
}

/** The rows of a chunk, as views of it. The chunk's checksum must have been checked before. */
export function rowsOf(chunk: Uint8Array): BackendRow[] {
  const rows: BackendRow[] = [];
  const { buffer, byteOffset } = chunk;
  for (let at = 0; at < chunk.length;) {
    const keyAt = at + ROW_HEAD_BYTES;
    const valueAt = keyAt + (chunk[at] as number);
    at = rowEnd(chunk, at);
    rows.push({
      key: new Uint8Array(buffer, byteOffset + keyAt, valueAt - keyAt),
      value: new Uint8Array(buffer, byteOffset + valueAt, at - valueAt),
    });
  }
  return rows;
}

export function rowCount(chunk: Uint8Array): number {
  let rows = 0;
  for (let at = 0; at < chunk.length; at = rowEnd(chunk, at)) rows++;
  return rows;
}

/** The end offset of the row at `at`. Throws BACKEND_CORRUPT if the row overruns the chunk. */
export function rowEnd(chunk: Uint8Array, at: number): number {
  const end = at + ROW_HEAD_BYTES + (chunk[at] as number) + valueLength(chunk, at);
  if (end > chunk.length) throw overlongRow();
  return end;
}

/** The value of `key` as a view of the chunk, undefined when it is not there. */
export function valueIn(chunk: Uint8Array, key: Uint8Array): Uint8Array | undefined {
  for (let at = 0; at < chunk.length;) {
    const keyBytes = chunk[at] as number;
    const valueBytes = valueLength(chunk, at);
    if (keyBytes === key.length && hasKey(chunk, at + ROW_HEAD_BYTES, key)) {
      return bytesAt(chunk, at + ROW_HEAD_BYTES + keyBytes, valueBytes);
    }
    at += ROW_HEAD_BYTES + keyBytes + valueBytes;
  }
  return undefined;
}

/** The key of the row that begins at `at`, as a view of the chunk. */
export function firstKey(chunk: Uint8Array, at: number): Uint8Array {
  return bytesAt(chunk, at + ROW_HEAD_BYTES, chunk[at] as number);
}

/** Returns the rows with keys in [from, to). `rows` must be in key order. */
export function rowsWithin(
  rows: readonly BackendRow[],
  from: Uint8Array | undefined,
  to: Uint8Array | undefined,
): readonly BackendRow[] {
  const isWithin = ({ key }: BackendRow): boolean =>
    (from === undefined || compareBytes(key, from) >= 0) &&
    (to === undefined || compareBytes(key, to) < 0);
  const [first, last] = [rows[0], rows.at(-1)];
  if (first === undefined || last === undefined) return rows;
  return isWithin(first) && isWithin(last) ? rows : rows.filter(isWithin);
}

function hasKey(chunk: Uint8Array, at: number, key: Uint8Array): boolean {
  // Compares from the end, where the keys of neighbours differ.
  for (let i = key.length - 1; i >= 0; i--) if (chunk[at + i] !== key[i]) return false;
  return true;
}

function valueLength(chunk: Uint8Array, at: number): number {
  return readU32Le(chunk, at + 1);
}

function bytesAt(chunk: Uint8Array, at: number, length: number): Uint8Array {
  if (at + length > chunk.length) throw overlongRow();
  return new Uint8Array(chunk.buffer, chunk.byteOffset + at, length);
}

function overlongRow(): BackendError {
  const message = 'a row file is corrupt: a row extends past the end of its chunk';
  return new BackendError('BACKEND_CORRUPT', message);
}
