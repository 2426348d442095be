/**
 * Appends a checksum (the "seal") to each row in LevelDB. History in the row files (`rows/`) has
 * one checksum per chunk instead.
 *
 * LevelDB has a checksum for each table block, but does not verify it on reads, and `level` has no
 * option for that. A compaction then writes the unverified data with a new checksum. So a bit that
 * flipped on disk would be served and hashed as valid data.
 */
import { crc32c } from '../../base/crc32c.ts';
import { BackendError } from '../../base/ports/backend.ts';

/** The checksum is the CRC-32C of key and value. It follows the value, in little-endian order. */
const SEAL_BYTES = 4;

/** Appends checksums to values, in one reused buffer. */
export class RowSeal {
  #bytes = new Uint8Array(1024);

  /** Returns the value followed by its checksum. The result is valid until the next call. */
  sealed(key: Uint8Array, value: Uint8Array): Uint8Array {
    const length = value.length + SEAL_BYTES;
    if (this.#bytes.length < length) this.#bytes = new Uint8Array(2 * length);
    const bytes = this.#bytes;
    bytes.set(value);
    const crc = crc32c(value, crc32c(key));
    for (let byte = 0; byte < SEAL_BYTES; byte++) bytes[value.length + byte] = crc >>> (8 * byte);
    return bytes.subarray(0, length);
  }
}

/** Verifies the checksum, and returns a view of the value without it. Throws BACKEND_CORRUPT. */
export function unsealed(key: Uint8Array, sealed: Uint8Array): Uint8Array {
  const end = sealed.length - SEAL_BYTES;
  if (end < 0 || crc32c(sealed, crc32c(key), 0, end) !== sealOf(sealed)) {
    const name = key.subarray(1).toHex();
    throw new BackendError(
      'BACKEND_CORRUPT',
      `row ${name} of bucket ${key[0]} is corrupt: checksum mismatch`,
    );
  }
  return new Uint8Array(sealed.buffer, sealed.byteOffset, end);
}

/** Reads the checksum at the end of a stored value, without verifying it. */
export function sealOf(bytes: Uint8Array): number {
  const at = bytes.length - SEAL_BYTES;
  let seal = 0;
  for (let byte = SEAL_BYTES - 1; byte >= 0; byte--)
    seal = (seal << 8) | (bytes[at + byte] as number);
  return seal >>> 0;
}
