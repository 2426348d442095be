/**
 * Finds LevelDB log files that do not belong to the store in their directory.
 *
 * Restoring an older copy over the directory overwrites `CURRENT`, its manifest and its log, but
 * leaves newer logs in place. LevelDB would replay those as if they continued the copy. This must
 * be checked before LevelDB opens the store, since opening merges all logs.
 */
import { concatBytes, equalBytes, latin1, readU64Be } from '../../base/bytes.ts';
import type { LogIndex } from '../../base/ids.ts';
import { Bucket } from '../../base/ports/backend.ts';
import type { FileSystem } from '../../base/ports/file-system.ts';
import type { LeftoverFiles } from '../../member/data-dir/newer-files.ts';
import { MetaKey } from '../../mvcc/index.ts';
import { Reader, WireError } from '../../pb/index.ts';
import { recordsOf } from './level-files/log-records.ts';
import { readPointer } from './state-dir-pointer.ts';

/** The header of a write batch: first sequence number (8), number of operations (4). */
const BATCH_HEADER_BYTES = 12;
const PUT = 1;
const INDEX_KEY = concatBytes([Uint8Array.of(Bucket.meta), MetaKey.consistentIndex]);

interface Log {
  readonly path: string;
  readonly number: number;
}

/**
 * The leftover logs of the state in `path` (`member/kv`), and the last raft index that they hold.
 * Undefined if there are none, or if they cannot be parsed. Changes nothing. Throws FileError.
 */
export function leftoverLogs(path: string, files: FileSystem): LeftoverFiles | undefined {
  const currentNumber = readPointer(files, path);
  const directory = `${path}/${currentNumber}`;
  if (currentNumber === undefined || files.stat(`${directory}/CURRENT`) === undefined)
    return undefined;
  const names = files.list(directory);
  const logs = numberedFiles(names, /^(\d+)\.log$/).map(({ name, number }) => ({
    path: `${directory}/${name}`,
    number,
  }));
  if (logs.length < 2) return undefined;
  const current = Number(/\d+/.exec(latin1(files.readFile(`${directory}/CURRENT`)))?.[0]);
  const reopened = numberedFiles(names, /^MANIFEST-(\d+)$/).find(({ number }) => number > current);
  try {
    return logsAfterGap(logs, reopened?.number ?? Infinity, files);
  } catch (error) {
    if (error instanceof WireError || error instanceof RangeError) return undefined;
    throw error;
  }
}

function numberedFiles(
  names: readonly string[],
  pattern: RegExp,
): { name: string; number: number }[] {
  return names
    .filter((name) => pattern.test(name))
    .map((name) => ({ name, number: Number(pattern.exec(name)?.[1]) }))
    .sort((a, b) => a.number - b.number);
}

/**
 * Finds the first log that skips sequence numbers, or was written under a newer manifest than
 * `CURRENT` names, and returns it with all later logs. Logs and manifests share one counter.
 */
function logsAfterGap(
  logs: readonly Log[],
  newerManifest: number,
  files: FileSystem,
): LeftoverFiles | undefined {
  const paths: string[] = [];
  let index: LogIndex = 0;
  let expected: bigint | undefined;
  for (const log of logs) {
    const batches = recordsOf(files.readFile(log.path));
    const [first, last] = [batches[0], batches.at(-1)];
    const skips = first !== undefined && expected !== undefined && sequenceOf(first) > expected;
    if (last !== undefined) expected = sequenceOf(last) + BigInt(viewOf(last).getUint32(8, true));
    if (paths.length === 0 && !skips && log.number < newerManifest) continue;
    paths.push(log.path);
    for (const batch of batches) index = Math.max(index, raftIndexOf(batch));
  }
  return paths.length === 0 ? undefined : { paths, index };
}

/** The consistent index that a batch stores; 0 if it stores none. */
function raftIndexOf(batch: Uint8Array): LogIndex {
  // Operations are a tag and length-prefixed byte strings, with protobuf's varints.
  const reader = new Reader(batch.subarray(BATCH_HEADER_BYTES));
  while (!reader.done) {
    const isPut = reader.uint32() === PUT;
    const key = reader.bytes();
    const value = isPut ? reader.bytes() : undefined;
    if (value !== undefined && equalBytes(key, INDEX_KEY)) return readU64Be(value, 0);
  }
  return 0;
}

function sequenceOf(batch: Uint8Array): bigint {
  return viewOf(batch).getBigUint64(0, true);
}

function viewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
}
