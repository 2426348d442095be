/**
 * Values that verify themselves. A value starts with its ID and its length, which determine all
 * other bytes. The history holds only the value's name, so its size does not depend on the data's.
 */
import { createHash } from 'node:crypto';

export const VALUE_BYTES_MIN = 10;
export const VALUE_BYTES_MAX = 1_000_000;
const HEAD_BYTES = 8;
const OFFSETS = 65_521;
const NOISE = createHash('shake128', { outputLength: VALUE_BYTES_MAX + OFFSETS }).digest();

export function valueName(id: number, length: number): string {
  return `${id}x${length}`;
}

/** The Lock service writes empty values, and the checker needs a unique name for each. */
export function emptyValueName(key: string): string {
  return `empty ${key}`;
}

export function encodeValue(name: string): Buffer {
  const [id = 0, length = 0] = name.split('x').map(Number);
  const bytes = Buffer.allocUnsafe(length);
  bytes.writeUInt32BE(id, 0);
  bytes.writeUInt32BE(length, 4);
  bodyOf(id, length).copy(bytes, HEAD_BYTES);
  return bytes;
}

/** A corrupt value gets a name that no client has written, which the checker then reports. */
export function decodeValue(key: string, bytes: Buffer): string {
  if (bytes.length === 0) return emptyValueName(key);
  if (bytes.length < HEAD_BYTES) return `corrupt ${bytes.toString('hex')}`;
  const [id, length] = [bytes.readUInt32BE(0), bytes.readUInt32BE(4)];
  const isIntact = bodyOf(id, length).equals(bytes.subarray(HEAD_BYTES));
  return isIntact ? valueName(id, length) : `corrupt ${valueName(id, length)}`;
}

function bodyOf(id: number, length: number): Buffer {
  const offset = id % OFFSETS;
  return NOISE.subarray(offset, offset + length - HEAD_BYTES);
}
