/** Verifies the SHA-256 at the end of a snapshot file. */
import { equalBytes } from '../../base/bytes.ts';
import type { FileHandle } from '../../base/ports/file-system.ts';
import { fileSha256 } from '../../member/state-transfer/file-sha256.ts';
import { OfflineError } from './errors.ts';
import type { OfflinePorts } from './ports.ts';

/** A database's size is a multiple of the sector size, so the file size shows whether it has a digest. */
export const DIGEST_BYTES = 32;
const SECTOR_BYTES = 512;

/** A file up to this size is hashed in about the time that a thread needs to start. */
export const INLINE_BYTES_MAX: number = 16 << 20;

/**
 * Verifies a small file before it returns, and a large one in the background, so `file` must stay open
 * until the result has settled. Throws, or rejects with, OFFLINE_REFUSED or FileError.
 */
export function startDigestCheck(
  file: FileHandle,
  { sha256InThread }: Pick<OfflinePorts, 'sha256InThread'>,
): Promise<void> {
  const end = file.sizeBytes() - DIGEST_BYTES;
  if (end < 0) throw refusal(`seek ${file.path}: invalid argument`);
  if (end % SECTOR_BYTES !== 0) throw refusal('snapshot missing hash but --skip-hash-check=false');
  if (sha256InThread === undefined || end <= INLINE_BYTES_MAX) {
    checkDigest(file, end);
    return Promise.resolve();
  }
  const checked = sha256InThread(file.path, end).then((found) => checkDigest(file, end, found));
  // The caller awaits it later.
  checked.catch(() => undefined);
  return checked;
}

function checkDigest(file: FileHandle, end: number, found = fileSha256(file, end)): void {
  if (found === undefined) throw refusal(`${file.path} was truncated while it was being read`);
  const expected = new Uint8Array(DIGEST_BYTES);
  file.read(expected, end);
  if (equalBytes(expected, found)) return;
  throw refusal(`expected sha256 [${expected.join(' ')}], got [${found.join(' ')}]`);
}

function refusal(message: string): OfflineError {
  return new OfflineError('OFFLINE_REFUSED', message);
}
