/** Reads many file extents with few system calls: adjacent ones together, others in parallel. */
import { EMPTY_BYTES } from '../../../base/bytes.ts';
import type { RowFile } from './row-file.ts';

/** The most bytes of adjacent extents that are merged into one read. */
const READ_BYTES_MAX = 1024 * 1024;
/** The limit on concurrent reads. Commits share the thread pool, and queue after these reads. */
const PARALLEL_READS = 32;

/** {@link readScattered} reads across gaps up to this size, which is cheaper than another call. */
const GAP_BYTES_MAX = 4096;

export interface Extent {
  readonly file: number;
  readonly offset: number;
  readonly length: number;
}

/** Adjacent extents that are merged into one read. */
export interface Run<Part extends Extent> extends Extent {
  readonly parts: readonly Part[];
}

/**
 * Returns the bytes of each extent, in order; a result is short if its file ends early. Results are
 * views of `target` as long as they fit in it.
 */
export async function readExtents(
  extents: readonly Extent[],
  fileOf: (number: number) => RowFile,
  target?: Uint8Array,
  onRead?: () => void,
): Promise<Uint8Array[]> {
  const runs = runsOf(extents);
  const allocate = allocatorOf(target);
  const read: Uint8Array[] = [];
  while (read.length < runs.length) {
    const batch = runs.slice(read.length, read.length + PARALLEL_READS);
    const reads = batch.map(async (run) =>
      fileOf(run.file).read(run.offset, allocate(run.length)).finally(onRead),
    );
    read.push(...(await Promise.all(reads)));
  }
  return runs.flatMap((run, at) =>
    run.parts.map(({ offset, length }) =>
      (read[at] as Uint8Array).subarray(offset - run.offset, offset - run.offset + length),
    ),
  );
}

/**
 * Like {@link readExtents}, for short extents that alternate between files and have gaps between
 * them, as they do after compactions.
 */
export async function readScattered(
  extents: readonly Extent[],
  fileOf: (number: number) => RowFile,
): Promise<Uint8Array[]> {
  const spans: { file: number; offset: number; length: number }[] = [];
  const lastSpanOf = new Map<number, number>();
  const spanNumbers = extents.map(({ file, offset, length }) => {
    const number = lastSpanOf.get(file);
    const span = number === undefined ? undefined : spans[number];
    const gap = span === undefined ? -1 : offset - span.offset - span.length;
    if (span !== undefined && gap >= 0 && gap <= GAP_BYTES_MAX) {
      span.length += gap + length;
      return number as number;
    }
    lastSpanOf.set(file, spans.length);
    return spans.push({ file, offset, length }) - 1;
  });
  const read = await readExtents(spans, fileOf);
  return extents.map(({ offset, length }, at) => {
    const number = spanNumbers[at] as number;
    const start = offset - (spans[number] as Extent).offset;
    return (read[number] as Uint8Array).subarray(start, start + length);
  });
}

/** Returns a function that takes bytes from `target` while they fit, and else allocates them. */
export function allocatorOf(target: Uint8Array = EMPTY_BYTES): (length: number) => Uint8Array {
  let used = 0;
  return (length) => {
    if (used + length > target.length) return new Uint8Array(length);
    used += length;
    return target.subarray(used - length, used);
  };
}

export function runsOf<Part extends Extent>(extents: readonly Part[]): Run<Part>[] {
  const runs: { file: number; offset: number; length: number; parts: Part[] }[] = [];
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
