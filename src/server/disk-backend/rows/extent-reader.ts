/** Reads many file extents with few system calls: neighbours together, others in parallel. */
import { EMPTY_BYTES } from '../../../base/bytes.ts';
import type { RowFile } from './row-file.ts';

/** The most bytes that are merged into one read, and the size of a reused buffer for it. */
export const READ_BUFFER_BYTES: number = 1024 * 1024;
/** The limit on concurrent reads. Commits share the thread pool, and queue after these reads. */
const PARALLEL_READS = 32;
/** Reading across a gap of up to this size is cheaper than another call. */
const GAP_BYTES_MAX = 4096;
/** The same, if a reused buffer has space for the gap: then only the copy is saved. */
const BUFFERED_GAP_BYTES_MAX = 64 * 1024;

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
 * views of `target` as long as they fit in it.
 */
export async function readExtents(
  extents: readonly Extent[],
  fileOf: (number: number) => RowFile,
  target: Uint8Array = EMPTY_BYTES,
  onRead?: () => void,
): Promise<Uint8Array[]> {
  const runOfExtent = runsOf(extents, target.length);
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

/**
 * The run of each extent. Each compaction rewrites some chunks, so consecutive extents alternate
 * between regions, also within one file, and have garbage between them.
 */
function runsOf(extents: readonly Extent[], bufferBytes: number): Run[] {
  const sorted = extents
    .map((extent, at) => ({ extent, at }))
    .sort(({ extent: a }, { extent: b }) => a.file - b.file || a.offset - b.offset);
  let spareBytes = extents.reduce((left, { length }) => left - length, bufferBytes);
  const runs: Run[] = [];
  runs.length = extents.length;
  let run: Run | undefined;
  for (const { extent, at } of sorted) {
    const { file, offset, length } = extent;
    const gap = run?.file === file ? offset - run.offset - run.length : -1;
    const gapMax = Math.max(GAP_BYTES_MAX, Math.min(spareBytes, BUFFERED_GAP_BYTES_MAX));
    if (run === undefined || gap < 0 || gap > gapMax || run.length + length > READ_BUFFER_BYTES) {
      run = { file, offset, length, bytes: EMPTY_BYTES };
    } else {
      run.length += gap + length;
      spareBytes -= gap;
    }
    runs[at] = run;
  }
  return runs;
}
