/** The location of a chunk in the row files, and its encoding in LevelDB. */
import { readU32Le } from '../../../base/bytes.ts';
import { BackendError } from '../../../base/ports/backend.ts';

export interface ChunkAddress {
  /** The number of its row file: 7 for `7.rows`. */
  readonly file: number;
  readonly offset: number;
  readonly length: number;
  /** The CRC-32 of the chunk's bytes. */
  readonly crc: number;
}

const ADDRESS_BYTES = 16;

/** Encodes an address for LevelDB: file, offset, length and CRC, each 32 bits, little-endian. */
export function addressBytes({ file, offset, length, crc }: ChunkAddress): Uint8Array {
  const bytes = new Uint8Array(ADDRESS_BYTES);
  // No DataView: asking a small array for its buffer makes V8 allocate one outside the heap.
  for (const [at, number] of [file, offset, length, crc].entries()) {
    for (let byte = 0; byte < 4; byte++) bytes[4 * at + byte] = number >>> (8 * byte);
  }
  return bytes;
}

export function readAddress(bytes: Uint8Array): ChunkAddress {
  if (bytes.length !== ADDRESS_BYTES) {
    throw new BackendError(
      'BACKEND_CORRUPT',
      `invalid row file address in the backend: unexpected length of ${bytes.length} bytes`,
    );
  }
  return {
    file: readU32Le(bytes, 0),
    offset: readU32Le(bytes, 4),
    length: readU32Le(bytes, 8),
    crc: readU32Le(bytes, 12),
  };
}
