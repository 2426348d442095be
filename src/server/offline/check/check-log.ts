/**
 * Checks the log and the .snap files without changing them: every segment from the first one on,
 * then the entries behind the newest snapshot, as a start reads them.
 */

import type { LogIndex } from '../../../base/ids.ts';
import type { FileSystem } from '../../../base/ports/file-system.ts';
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
  type WalContents,
} from '../../../wal/index.ts';
import { decodeEntry } from '../../apply/entry-data.ts';
import { walIdentity } from '../../storage/wal-checks.ts';
import type { DataDirPaths } from '../open-data-dir.ts';
import type { Findings } from './findings.ts';

export interface LogFacts {
  readonly member: bigint;
  readonly cluster: bigint;
  /** The newest snapshot, behind which a start begins to read; {0, 0} when there is none. */
  readonly snapshot: SnapshotId;
  /** Index of the last entry, or of the snapshot when no entry follows it. */
  readonly lastIndex: LogIndex;
  readonly hardState: HardState;
  /** Term of an entry behind the snapshot, or of the one the snapshot ends with; else undefined. */
  termAt(index: LogIndex): number | undefined;
}

/**
 * Checks all of the log and adds what is wrong to the findings. Resolves to undefined when a start
 * could not read the log either.
 */
export async function checkLog(
  paths: DataDirPaths,
  files: FileSystem,
  findings: Findings,
): Promise<LogFacts | undefined> {
  const { wal } = paths;
  const recorded = await findings.of(wal, () => validSnapshots(files, wal));
  const snapshots = await soundSnapshots(paths, files, findings);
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
  noteTail(log, findings, wal);
  for (const entry of log.entries) checkEntry(entry, findings, wal);
  return factsOf(log, { index: start.index, term: start.term });
}

const SNAPSHOT_NAME = /^([0-9a-f]{16})-([0-9a-f]{16})\.snap$/;

/** All .snap files that can be read, oldest first. */
async function soundSnapshots(
  { snapshots }: DataDirPaths,
  files: FileSystem,
  findings: Findings,
): Promise<Snapshot[]> {
  const sound: Snapshot[] = [];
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
      sound.push(snapshot);
    else
      findings.add(
        path,
        `it holds the snapshot at entry ${metadata.index}, which does not match its file name`,
      );
  }
  return sound;
}

function noteTail({ torn }: ReadWalResult, findings: Findings, wal: string): void {
  if (torn?.location === undefined) return;
  const { file, offset } = torn.location;
  findings.note(
    `${wal}/${file}`,
    `the last write, at offset ${offset}, was interrupted; the next start truncates it`,
  );
}

/** Checks that an entry can be decoded: a member that comes to one that it cannot decode ends. */
function checkEntry({ index, type, data }: Entry, findings: Findings, wal: string): void {
  if (data === undefined || data.length === 0) return;
  try {
    if (type === EntryType.EntryNormal) decodeEntry(data);
    else if (type === EntryType.EntryConfChange) ConfChange.decode(data);
    else ConfChangeV2.decode(data);
  } catch (error) {
    const because = error instanceof Error ? error.message : String(error);
    findings.add(`${wal}, entry ${index}`, `it cannot be decoded: ${because}`);
  }
}

function factsOf({ metadata, hardState, entries }: WalContents, snapshot: SnapshotId): LogFacts {
  const { nodeID: member, clusterID: cluster } = walIdentity(metadata);
  return {
    member,
    cluster,
    snapshot,
    lastIndex: snapshot.index + entries.length,
    hardState,
    termAt: (index) =>
      index === snapshot.index ? snapshot.term : entries[index - snapshot.index - 1]?.term,
  };
}
