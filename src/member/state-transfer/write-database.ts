/**
 * Writes an etcd database file from a source's rows, with edits, in one pass and bounded memory.
 */
import { compareBytes, EMPTY_BYTES, fromLatin1, latin1 } from '../../base/bytes.ts';
import type { BackgroundFile, FileHandle } from '../../base/ports/file-system.ts';
import { type BboltPlan, BboltWriter, encodeMetaPages } from '../../bbolt/index.ts';
import type { DatabaseRow, DatabaseSource } from './backend-source.ts';

const PAGE_BYTES = 4096;
/** Bytes of pages that are written at once. */
const WRITE_BYTES: number = 1 << 20;
/**
 * A sync starts after this many bytes, and runs while the next ones are encoded. One large sync at
 * the end would delay the fsyncs of a running member, and a caller that aborts the write.
 */
const SYNC_INTERVAL_BYTES: number = 32 << 20;

/** Changes to the rows of one bucket. */
export interface BucketEdit {
  /** Rows that are left out: all of them, or those with these keys. */
  readonly without?: 'all' | readonly Uint8Array[];
  /** Rows that are added, in any order. Each replaces the one with the same key. */
  readonly put?: readonly DatabaseRow[];
}

/** Edits by bucket name. A bucket that the source lacks is created. */
export type DatabaseEdits = ReadonlyMap<string, BucketEdit>;

/**
 * Writes the database to the empty `file`, durably. Rejects with the source's error, FileError, or
 * BboltError for a row that bbolt cannot store; the file is then unusable.
 */
export function writeDatabase(
  source: DatabaseSource,
  edits: DatabaseEdits,
  file: Pick<FileHandle, 'write' | 'dataSyncAsync'>,
): Promise<BboltPlan> {
  const write = async (parts: readonly Uint8Array[], position: number): Promise<void> => {
    let at = position;
    for (const part of parts) {
      file.write(part, at);
      at += part.length;
    }
  };
  return writeDatabaseAsync(source, edits, { write, dataSync: () => file.dataSyncAsync() });
}

/** {@link writeDatabase} for a file with asynchronous writes, which may keep their parts. */
export async function writeDatabaseAsync(
  source: DatabaseSource,
  edits: DatabaseEdits,
  file: Pick<BackgroundFile, 'write' | 'dataSync'>,
): Promise<BboltPlan> {
  const writer = BboltWriter.forFile(PAGE_BYTES);
  // The two meta pages are written last: they refer to all others.
  let offset = 2 * PAGE_BYTES;
  let syncedOffset = offset;
  let syncing = Promise.resolve();
  const writePages = async (): Promise<void> => {
    const bytes = writer.pendingBytes;
    await file.write(writer.take(), offset);
    offset += bytes;
    if (offset - syncedOffset < SYNC_INTERVAL_BYTES) return;
    await syncing;
    syncedOffset = offset;
    syncing = file.dataSync();
    // The next await reports a failure.
    syncing.catch(() => undefined);
  };
  try {
    for (const bucket of bucketsOf(source, edits)) {
      writer.beginBucket(fromLatin1(bucket));
      for await (const rows of applyEdit(source.rows(bucket), edits.get(bucket))) {
        for (const { key, value } of rows) {
          writer.put(key, value);
          if (writer.pendingBytes >= WRITE_BYTES) await writePages();
        }
      }
    }
    const plan = writer.end();
    await writePages();
    // Linux reports a write error to one sync only, so the last sync does not cover this one.
    await syncing;
    await file.write([encodeMetaPages(plan)], 0);
    await file.dataSync();
    return plan;
  } finally {
    // The caller closes the file next.
    await Promise.allSettled([syncing]);
  }
}

function bucketsOf(source: DatabaseSource, edits: DatabaseEdits): string[] {
  return [...new Set([...source.buckets, ...edits.keys()])].sort((a, b) => (a < b ? -1 : 1));
}

type Slices = AsyncIterable<readonly DatabaseRow[]>;

async function* applyEdit(slices: Slices, edit: BucketEdit = {}): Slices {
  const { without = [], put = [] } = edit;
  const pendingPuts = sortByKey([...put]);
  if (without !== 'all') {
    const droppedKeys = new Set([...without, ...put.map(({ key }) => key)].map(latin1));
    for await (const slice of slices) {
      const kept =
        droppedKeys.size === 0 ? slice : slice.filter(({ key }) => !droppedKeys.has(latin1(key)));
      const merged = takeThrough(pendingPuts, slice.at(-1)?.key ?? EMPTY_BYTES);
      yield merged.length === 0 ? kept : sortByKey([...kept, ...merged]);
    }
  }
  yield pendingPuts;
}

/** Removes the rows up to key `last` from `rows`, which are in order, and returns them. */
function takeThrough(rows: DatabaseRow[], last: Uint8Array): DatabaseRow[] {
  const firstAfter = rows.findIndex(({ key }) => compareBytes(key, last) > 0);
  return rows.splice(0, firstAfter < 0 ? rows.length : firstAfter);
}

function sortByKey(rows: DatabaseRow[]): DatabaseRow[] {
  return rows.sort((a, b) => compareBytes(a.key, b.key));
}
