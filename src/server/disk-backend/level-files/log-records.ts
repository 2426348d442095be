/** Reads LevelDB's log format, which its `*.log` files and its manifest share. */
import { concatBytes, readU32Le } from '../../../base/bytes.ts';
import { crc32c } from '../../../base/crc32c.ts';

const BLOCK_BYTES = 32 * 1024;
/** The header of a log fragment: checksum (4), length (2), type (1). */
const FRAGMENT_HEADER_BYTES = 7;
const Fragment = { full: 1, first: 2, middle: 3, last: 4 } as const;

/** The complete records of a file, up to its first torn or corrupt fragment. */
export function recordsOf(log: Uint8Array): Uint8Array[] {
  const records: Uint8Array[] = [];
  const view = new DataView(log.buffer, log.byteOffset, log.length);
  let fragments: Uint8Array[] = [];
  for (let at = 0; at + FRAGMENT_HEADER_BYTES <= log.length;) {
    const type = view.getUint8(at + 6);
    const start = at + FRAGMENT_HEADER_BYTES;
    const end = start + view.getUint16(at + 4, true);
    if (end > log.length || maskedCrc(log, at + 6, end) !== readU32Le(log, at)) break;
    if (type === Fragment.full || type === Fragment.first) fragments = [];
    fragments.push(log.subarray(start, end));
    if (type === Fragment.full || type === Fragment.last) records.push(concatBytes(fragments));
    const restOfBlock = BLOCK_BYTES - (end % BLOCK_BYTES);
    at = restOfBlock < FRAGMENT_HEADER_BYTES ? end + restOfBlock : end;
  }
  return records;
}

/** The CRC-32C of `bytes[start, end)` in the form in which LevelDB stores all its checksums. */
export function maskedCrc(bytes: Uint8Array, start: number, end: number): number {
  const crc = crc32c(bytes, 0, start, end);
  return (((crc >>> 15) | (crc << 17)) + 0xa282_ead8) >>> 0;
}
