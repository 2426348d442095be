/** Names of segment files: sequence number and first entry index, 16 hex digits each. */
import type { LogIndex } from '../base/ids.ts';
import type { FileSystem } from '../base/ports/file-system.ts';
import { WalError } from './wal-error.ts';

/**
 * A parsed segment file name. The segment may contain entries below `firstIndex`, if a new leader
 * overwrote the tail of the log. Earlier segments contain no entries from `firstIndex` on, except
 * overwritten ones.
 */
export interface SegmentName {
  /** Increases by one with each segment. */
  readonly sequence: number;
  readonly firstIndex: LogIndex;
}

export function formatSegmentName(segment: SegmentName): string {
  return `${hex16(segment.sequence)}-${hex16(segment.firstIndex)}.wal`;
}

/** The path of a segment of the WAL in `directory`. */
export function segmentPath(directory: string, segment: SegmentName): string {
  return `${directory}/${formatSegmentName(segment)}`;
}

/** Parses a segment file name; undefined for any other file. */
export function parseSegmentName(name: string): SegmentName | undefined {
  const match = /^([0-9a-f]{16})-([0-9a-f]{16})\.wal$/.exec(name);
  if (match === null) return undefined;
  const sequence = Number.parseInt(match[1] as string, 16);
  const firstIndex = Number.parseInt(match[2] as string, 16);
  const isExact = Number.isSafeInteger(sequence) && Number.isSafeInteger(firstIndex);
  return isExact ? { sequence, firstIndex } : undefined;
}

/**
 * True if the directory contains a segment, which means that this member has been started before.
 */
export function walExists(files: FileSystem, directory: string): boolean {
  return files.stat(directory) !== undefined && segmentsIn(files, directory).length > 0;
}

/** Lists the segments in a directory, in order. Throws WAL_NOT_FOUND and WAL_SEQUENCE. */
export function listSegments(files: FileSystem, directory: string): SegmentName[] {
  const segments = files.stat(directory) === undefined ? [] : segmentsIn(files, directory);
  if (segments.length === 0) throw new WalError('WAL_NOT_FOUND', 'wal: file not found');
  requireSequence(segments);
  return segments;
}

/**
 * Returns the position in `segments` at which to start reading from a snapshot: the last segment
 * whose first index is at most `snapshotIndex`, like etcd's `searchIndex`. Throws WAL_NO_SEGMENT.
 */
export function segmentAt(segments: readonly SegmentName[], snapshotIndex: LogIndex): number {
  const found = segments.findLastIndex((segment) => segment.firstIndex <= snapshotIndex);
  if (found >= 0) return found;
  throw new WalError(
    'WAL_NO_SEGMENT',
    `wal: file not found which matches the snapshot index '${snapshotIndex}'`,
  );
}

function segmentsIn(files: FileSystem, directory: string): SegmentName[] {
  return files
    .list(directory)
    .map(parseSegmentName)
    .filter((segment) => segment !== undefined);
}

function requireSequence(segments: readonly SegmentName[]): void {
  for (const [position, segment] of segments.entries()) {
    const previous = segments[position - 1];
    if (previous === undefined || segment.sequence === previous.sequence + 1) continue;
    throw new WalError(
      'WAL_SEQUENCE',
      `wal: file sequence numbers (starting from ${position - 1}) do not increase continuously`,
    );
  }
}

/** The parent directory of an absolute path. */
export function parentOf(path: string): string {
  // A backslash separates names only in a path of Windows, which does not start with a slash.
  const separated = path.startsWith('/') ? path : path.replaceAll('\\', '/');
  return path.slice(0, separated.lastIndexOf('/')) || '/';
}

export function hex16(value: number): string {
  return value.toString(16).padStart(16, '0');
}
