/**
 * Keeps the start of a new member cheap. Later segments are filled with zeros in the background,
 * since a sync into blocks that were never written also has to update metadata. Nothing can do
 * that for the first segment, so it is only allocated, and appends write the zeros as they go.
 */
import type { FileHandle } from '../base/ports/file-system.ts';
import type { WalTail } from './wal-tail.ts';

/** Only one append in this many bytes syncs blocks that were never written. */
export const ZEROED_STEP_BYTES: number = 256 * 1024;
/** The part of the first segment that is used before the second is prepared. */
const BARELY_USED_PART = 1 / 64;

/**
 * To be called after records were written from `start` to `end`, the end of the WAL. If they have
 * entered a new step, writes zeros over the rest of it, which reads as zeros already.
 */
export function writeZerosAhead(file: FileHandle, start: number, end: number): void {
  const stepStart = end - (end % ZEROED_STEP_BYTES);
  if (start > 0 && start >= stepStart) return;
  const stepEnd = Math.min(stepStart + ZEROED_STEP_BYTES, file.sizeBytes());
  // Where blocks cannot be allocated without writing them, the whole segment has been written.
  if (end < stepEnd && file.tryAllocate(end, stepEnd)) file.writeZeros(end, stepEnd);
}

/** Whether it is too early to prepare the second segment, which many members never need. */
export function isWalBarelyUsed(tail: WalTail, segmentBytes: number): boolean {
  return tail.sequence === 0 && tail.offset < segmentBytes * BARELY_USED_PART;
}
