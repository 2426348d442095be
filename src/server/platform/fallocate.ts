/** Allocates disk space without writing it, which takes a millisecond even on a slow disk. */
import { fstatSync } from 'node:fs';
import { libcFunction } from './libc.ts';

/** The unit of `st_blocks`. */
const BLOCK_BYTES = 512;

/**
 * Extends a file from `start` to `end` with allocated blocks that read as zeros. Returns false if
 * that failed for any reason, possibly halfway. The caller must then write the range, which also
 * reports a full disk.
 */
export function tryFallocate(descriptor: number, start: number, end: number): boolean {
  const fallocate = libcFunction('int fallocate(int, int, int64_t, int64_t)');
  if (fallocate?.(descriptor, 0, start, end - start) !== 0) return false;
  // ZFS reports success without allocating anything.
  return fstatSync(descriptor).blocks * BLOCK_BYTES >= end - start;
}
