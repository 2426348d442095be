/** Reads many extents of files with few system calls: adjacent ones together, the others in parallel. */
import type { ReadPace } from './read-pace.ts';
import type { RowFile } from './row-file.ts';

/** Bytes of adjacent extents that one call reads. */
const READ_BYTES_MAX = 1024 * 1024;
/** Calls in the thread pool at a time. Commits share the pool, and queue after them. */
const PARALLEL_READS = 32;

export interface Extent {
  readonly file: number;
  readonly offset: number;
  readonly length: number;
}

/** Adjacent extents, as one. */
interface Run extends Extent {
  readonly parts: readonly Extent[];
}

/**
 * The bytes of each extent, in order; fewer where its file ends. With `pace`, the main thread reads
 * for as long as that allows it.
 */
export async function readExtents(
  extents: readonly Extent[],
  fileOf: (number: number) => RowFile,
  pace?: ReadPace,
): Promise<Uint8Array[]> {
  const runs = runsOf(extents);
  const read: Uint8Array[] = [];
  while (read.length < runs.length) {
    if (pace?.mayBlock(performance.now()) === true) {
      const { file, offset, length } = runs[read.length] as Run;
      read.push(fileOf(file).readSync(offset, length, pace));
    } else {
      const some = runs.slice(read.length, read.length + PARALLEL_READS);
      const reads = some.map(async (run) => fileOf(run.file).read(run.offset, run.length));
      read.push(...(await Promise.all(reads)));
    }
  }
  return runs.flatMap((run, at) =>
    run.parts.map(({ offset, length }) =>
      (read[at] as Uint8Array).subarray(offset - run.offset, offset - run.offset + length),
    ),
  );
}

function runsOf(extents: readonly Extent[]): Run[] {
  const runs: { file: number; offset: number; length: number; parts: Extent[] }[] = [];
  for (const extent of extents) {
    const { file, offset, length } = extent;
    const last = runs.at(-1);
    const follows = last?.file === file && last.offset + last.length === offset;
    if (follows && last.length + length <= READ_BYTES_MAX) {
      last.length += length;
      last.parts.push(extent);
    } else runs.push({ file, offset, length, parts: [extent] });
  }
  return runs;
}
