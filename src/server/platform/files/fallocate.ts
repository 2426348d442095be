/** Allocates disk space without writing it, which takes a millisecond even on a slow disk. */

import { fstatSync, type Stats } from 'node:fs';
import type { FileHandle } from 'node:fs/promises';
import { libcFunction } from '../libc.ts';

const FALLOCATE = 'int fallocate(int, int, int64_t, int64_t)';
/** The unit of `st_blocks`. */
const BLOCK_BYTES = 512;

/**
 * Allocates the blocks from `start` to `end` of a file that has no hole before `start`. Its content
 * stays, and new blocks read as zeros. Returns false if that failed for any reason, possibly halfway.
 * Only writing the range then tells whether the disk is full.
 */
export function tryFallocate(descriptor: number, start: number, end: number): boolean {
  const fallocate = libcFunction(FALLOCATE);
  return (
    fallocate?.(descriptor, 0, start, end - start) === 0 && hasBlocks(fstatSync(descriptor), end)
  );
}

/** {@link tryFallocate} in the thread pool, for an empty file. */
export async function tryFallocateAsync(file: FileHandle, bytes: number): Promise<boolean> {
  const fallocate = libcFunction(FALLOCATE);
  if (fallocate === undefined) return false;
  const result = await new Promise((done) =>
    fallocate.async(file.fd, 0, 0, bytes, (_error, code) => done(code)),
  );
  return result === 0 && hasBlocks(await file.stat(), bytes);
}

/** ZFS reports success without allocating anything. */
function hasBlocks({ blocks }: Stats, bytes: number): boolean {
  return blocks * BLOCK_BYTES >= bytes;
}
