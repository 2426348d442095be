/** Reads many file extents with few system calls: neighbours together, others in parallel. */
import { EMPTY_BYTES } from '../../../base/bytes.ts';
import type { RowFile } from './row-file.ts';

/** The most bytes that are merged into one read, and the size of a reused buffer for it. */
export const READ_BUFFER_BYTES: number = 1024 * 1024;
/** The limit on concurrent reads. Commits share the thread pool, and queue after these reads. */
const PARALLEL_READS = 32;
/** Reading across a gap of up to this size is cheaper than another call. */
const GAP_BYTES_MAX = 4096;

export interface Extent {
  readonly file: number;
  readonly offset: number;
  readonly length: number;
}

/** Neighbouring extents that are merged into one read. */
interface Run extends Extent {
  length: number;
  bytes: Uint8Array;
}

/**
 * Returns the bytes of each extent, in order; a result is short if its file ends early. Results are
 * views of `target` as long as they fit in it. After compactions, extents alternate between files.
 */
export async function readExtents(
  extents: readonly Extent[],
  fileOf: (number: number) => RowFile,
  target: Uint8Array = EMPTY_BYTES,
  onRead?: () => void,
): Promise<Uint8Array[]> {
  const lastRunOf = new Map<number, Run>();
  const runOfExtent = extents.map(({ file, offset, length }) => {
    let run = lastRunOf.get(file);
    const gap = run === undefined ? -1 : offset - run.offset - run.length;
    if (
      run === undefined ||
      gap < 0 ||
      gap > GAP_BYTES_MAX ||
      run.length + length > READ_BUFFER_BYTES
    )
      lastRunOf.set(file, (run = { file, offset, length, bytes: EMPTY_BYTES }));
    else run.length += gap + length;
    return run;
  });
  let used = 0;
  const read = async (run: Run): Promise<void> => {
    const { file, offset, length } = run;
    const fits = used + length <= target.length;
    const bytes = fits ? target.subarray(used, (used += length)) : new Uint8Array(length);
    run.bytes = await fileOf(file).read(offset, bytes).finally(onRead);
  };
  const runs = [...new Set(runOfExtent)];
  while (runs.length > 0) await Promise.all(runs.splice(0, PARALLEL_READS).map(read));
  return runOfExtent.map(({ bytes, offset: start }, at) => {
    const { offset, length } = extents[at] as Extent;
    return bytes.subarray(offset - start, offset - start + length);
  });
}
