/**
 * Keeps optional writes from filling the disk. If they did, even briefly, a WAL or backend write
 * could fail, which is fatal to the member.
 */
import { type StatsFs, statfsSync } from 'node:fs';
import { statfs } from 'node:fs/promises';
import { humanBytes } from '../../../base/human-bytes.ts';
import { FileError } from '../../../base/ports/file-system.ts';

/** Space that optional files must leave free: enough for a backend batch or a LevelDB table. */
export const SPACE_MARGIN_BYTES: number = 8 * 1024 * 1024;

/** Free bytes of the file system of `path`, as `df` reports them; Infinity if that is unknown. */
export function freeBytes(path: string): number {
  try {
    return freeBytesOf(statfsSync(path));
  } catch {
    return Infinity;
  }
}

/** Throws FILE_NO_SPACE unless `bytes` more fit at `path` and leave {@link SPACE_MARGIN_BYTES}. */
export function checkSpace(path: string, bytes: number): void {
  checkMargin(path, bytes, freeBytes(path));
}

/** {@link checkSpace} in the thread pool. */
export async function checkSpaceAsync(path: string, bytes: number): Promise<void> {
  checkMargin(path, bytes, await freeBytesAsync(path));
}

/** {@link freeBytes} in the thread pool. */
export function freeBytesAsync(path: string): Promise<number> {
  return statfs(path).then(freeBytesOf, () => Infinity);
}

/** Describes a lack of space with the standard ENOSPC text, which operators search for. */
export function noSpaceText(neededBytes: number, free: number): string {
  return `no space left on device (${humanBytes(neededBytes)} needed, ${humanBytes(free)} free)`;
}

function checkMargin(path: string, bytes: number, free: number): void {
  const needed = bytes + SPACE_MARGIN_BYTES;
  if (needed <= free) return;
  const message = `write ${path}: ${noSpaceText(needed, free)}`;
  throw new FileError('FILE_NO_SPACE', { path, message });
}

function freeBytesOf({ blocks, bavail, bsize }: StatsFs): number {
  // Some FUSE file systems, and a tmpfs without a limit, report no size at all.
  return blocks === 0 ? Infinity : bavail * bsize;
}
