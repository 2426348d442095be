/**
 * Checks the WAL and the .snap files without modifying them: first every segment, then the entries
 * after the newest snapshot, which a start would replay.
 */

import type { LogIndex } from '../../../base/ids.ts';
import type { FileSystem } from '../../../base/ports/file-system.ts';
import { decodeEntry } from '../../../member/apply/entry-data.ts';
import { walIdentity } from '../../../member/data-dir/wal-checks.ts';
import {
  ConfChange,
  ConfChangeV2,
  type Entry,
  EntryType,
  type HardState,
  type Snapshot,
} from '../../../pb/index.ts';
import {
  decodeSnapshotFile,
  type ReadWalResult,
  readWal,
  type SnapshotId,
  startSnapshot,
  validSnapshots,
} from '../../../wal/index.ts';
import type { DataDirPaths } from '../open-data-dir.ts';
import type { StoppedLog } from '../stopped-log.ts';
import type { Findings } from './findings.ts';

export interface LogFacts {
  readonly member: bigint;
  readonly cluster: bigint;
  /** The newest snapshot, after which replay starts; {0, 0} if there is none. */
  readonly snapshot: SnapshotId;
  /** Index of the last entry, or of the snapshot when no entry follows it. */
  readonly lastIndex: LogIndex;
  readonly hardState: HardState;
  readonly contents: StoppedLog;
  /** Undefined for an index before the snapshot's or after `lastIndex`. */
  termAt(index: LogIndex): number | undefined;
}

/**
 * Checks the whole WAL and records faults in `findings`. Resolves to undefined if the WAL is
 * unreadable, in which case a start would fail too.
 */
export async function checkLog(
  paths: DataDirPaths,
  files: FileSystem,
  findings: Findings,
): Promise<LogFacts | undefined> {
  const { wal } = paths;
  const recorded = await findings.of(wal, () => validSnapshots(files, wal));
  const snapshots = await readIntactSnapshots(paths, files, findings);
  if (recorded === undefined) return undefined;
  const newest = snapshots.findLast(({ metadata: { index, term } }) =>
    recorded.some((id) => id.index === index && id.term === term),
  );
  const from = await findings.of(wal, () => ({
    snapshot: startSnapshot({ files, directory: wal }, recorded, newest),
  }));
  if (from === undefined) return undefined;
  const start = from.snapshot?.metadata ?? { index: 0, term: 0 };
  const log = await findings.of(wal, () => readWal({ files, directory: wal, start }));
  if (log === undefined) return undefined;
  noteTornTail(log, findings, wal);
  for (const entry of log.entries) checkEntry(entry, findings, wal);
  return factsOf({ ...log, ...from }, { index: start.index, term: start.term });
}

const SNAPSHOT_NAME = /^([0-9a-f]{16})-([0-9a-f]{16})\.snap$/;

/** All .snap files that can be read, oldest first. */
async function readIntactSnapshots(
  { snapshots }: DataDirPaths,
  files: FileSystem,
  findings: Findings,
): Promise<Snapshot[]> {
  const intact: Snapshot[] = [];
  const names = files.stat(snapshots) === undefined ? [] : files.list(snapshots);
  for (const name of names) {
    const path = `${snapshots}/${name}`;
    if (name.endsWith('.broken'))
      findings.note(path, 'an earlier start found this file corrupt and renamed it');
    const [, term = '', index = ''] = SNAPSHOT_NAME.exec(name) ?? [];
    if (index === '') continue;
    const snapshot = await findings.of(path, () => decodeSnapshotFile(files.readFile(path)));
    if (snapshot === undefined) continue;
    const { metadata } = snapshot;
    if (
      metadata.index === Number.parseInt(index, 16) &&
      metadata.term === Number.parseInt(term, 16)
    )
      intact.push(snapshot);
    else
      findings.add(
        path,
        `it holds the snapshot at entry ${metadata.index}, which does not match its file name`,
      );
  }
  return intact;
}

function noteTornTail({ torn }: ReadWalResult, findings: Findings, wal: string): void {
  if (torn?.location === undefined) return;
  const { file, offset } = torn.location;
  findings.note(
    `${wal}/${file}`,
    `the last write, at offset ${offset}, was interrupted; the next start truncates it`,
  );
}

/** Checks that an entry can be decoded. An undecodable entry is fatal to a member. */
function checkEntry({ index, type, data }: Entry, findings: Findings, wal: string): void {
  if (data === undefined || data.length === 0) return;
  try {
    if (type === EntryType.EntryNormal) decodeEntry(data);
    else if (type === EntryType.EntryConfChange) ConfChange.decode(data);
    else ConfChangeV2.decode(data);
  } catch (error) {
    const cause = error instanceof Error ? error.message : String(error);
    findings.add(`${wal}, entry ${index}`, `it cannot be decoded: ${cause}`);
  }
}

function factsOf(contents: StoppedLog, snapshot: SnapshotId): LogFacts {
  const { metadata, hardState, entries } = contents;
  const { nodeID: member, clusterID: cluster } = walIdentity(metadata);
  return {
    member,
    cluster,
    snapshot,
    lastIndex: snapshot.index + entries.length,
    hardState,
    contents,
    termAt: (index) =>
      index === snapshot.index ? snapshot.term : entries[index - snapshot.index - 1]?.term,
  };
}
