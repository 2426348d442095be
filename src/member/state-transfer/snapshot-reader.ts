/** Reads a received snapshot file in steps, which a server runs in another thread. */
import type { FileSystem } from '../../base/ports/file-system.ts';
import { BboltCheck } from '../../bbolt/index.ts';
import type { Membership } from '../cluster/stored-membership.ts';
import type { SnapshotFacts } from './snapshot-facts.ts';
import { openSnapshot, type SnapshotFiles } from './snapshot-file.ts';
import { membershipIn } from './snapshot-membership.ts';
import { rowsIn, type SnapshotRows } from './snapshot-rows.ts';

/** Rows that are checked in one turn, however large they are. */
const CHECKED_ROWS = 32;

/**
 * Calls must not overlap. They reject with FileError, BboltError, SnapshotError or MembershipError,
 * after which only `close` may follow.
 */
export interface SnapshotReader {
  /** `facts.index` is 0 if the file has no consistent index. */
  readonly facts: SnapshotFacts;
  /** Can be used once. */
  readonly rows: SnapshotRows;
  /** Continues the integrity check. The last step resolves to the size of all keys and values. */
  checkStep(): Promise<number | undefined>;
  membership(): Promise<Membership>;
  close(): Promise<void>;
}

export type OpenSnapshotReader = (files: FileSystem, path: string) => Promise<SnapshotReader>;

/** A reader whose steps block the calling thread. */
export async function openBlockingReader(
  files: SnapshotFiles,
  path: string,
): Promise<SnapshotReader> {
  const snapshot = openSnapshot(files, path);
  const { file, facts } = snapshot;
  let check: BboltCheck | undefined;
  return {
    facts,
    rows: rowsIn(file),
    checkStep: async () => {
      check ??= new BboltCheck(file);
      return check.step(CHECKED_ROWS) && check.rowBytes;
    },
    membership: async () => membershipIn(file),
    close: async () => snapshot.close(),
  };
}
