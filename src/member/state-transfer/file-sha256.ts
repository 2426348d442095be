import { createHash } from 'node:crypto';
import type { FileHandle } from '../../base/ports/file-system.ts';

const READ_BYTES: number = 1 << 20;

/** The SHA-256 of the first `bytes` of a file, or undefined if it is shorter. Throws FileError. */
export function fileSha256(file: Pick<FileHandle, 'read'>, bytes: number): Uint8Array | undefined {
  const hash = createHash('sha256');
  const buffer = new Uint8Array(READ_BYTES);
  for (let at = 0; at < bytes;) {
    const read = file.read(buffer.subarray(0, Math.min(READ_BYTES, bytes - at)), at);
    if (read === 0) return undefined;
    hash.update(buffer.subarray(0, read));
    at += read;
  }
  return new Uint8Array(hash.digest());
}
