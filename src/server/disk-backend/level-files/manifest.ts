/** Reads from LevelDB's manifest which files make up the store. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Reader } from '../../../pb/index.ts';
import { recordsOf } from './log-records.ts';

/** The fields of a version edit (LevelDB's `version_edit.cc`) that are not just one number. */
const Field = { comparator: 1, log: 2, compactPointer: 5, deletedTable: 6, newTable: 7 } as const;

export interface Table {
  readonly number: number;
  readonly level: number;
  readonly sizeBytes: number;
  /** Its first and its last key, each followed by a type and a sequence number. */
  readonly smallest: Uint8Array;
  readonly largest: Uint8Array;
}

export interface Manifest {
  readonly path: string;
  /** The number of the oldest log that is not in a table yet; 0 if there is none. */
  log: number;
  /** The live tables, by file number. */
  readonly tables: Map<number, Table>;
}

export function tablePath(directory: string, number: number): string {
  return join(directory, fileName(number, 'ldb'));
}

export function fileName(number: number, extension: string): string {
  return `${String(number).padStart(6, '0')}.${extension}`;
}

/** Resolves to undefined if the file is missing. */
export function ifPresent<T>(read: Promise<T>): Promise<T | undefined> {
  return read.catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'ENOENT') return undefined;
    throw error;
  });
}

/** Applies the edits up to the first torn or corrupt one. Undefined if there is no manifest. */
export async function currentManifest(directory: string): Promise<Manifest | undefined> {
  const current = await ifPresent(readFile(join(directory, 'CURRENT'), 'latin1'));
  const name = /^(MANIFEST-\d+)\n$/.exec(current ?? '')?.[1];
  if (name === undefined) return undefined;
  const path = join(directory, name);
  const bytes = await ifPresent(readFile(path));
  if (bytes === undefined) return undefined;
  const manifest = { path, log: 0, tables: new Map<number, Table>() };
  for (const record of recordsOf(bytes)) {
    const reader = new Reader(record);
    while (!reader.done) applyField(reader, manifest);
  }
  return manifest;
}

function applyField(reader: Reader, manifest: Manifest): void {
  const field = reader.uint32();
  if (field === Field.comparator) {
    reader.bytes();
    return;
  }
  // The value of a simple field, or the level that the others begin with.
  const number = reader.uint64Counter();
  if (field === Field.log) manifest.log = number;
  else if (field === Field.compactPointer) reader.bytes();
  // An edit lists deletions first, so a table that only changes its level stays.
  else if (field === Field.deletedTable) manifest.tables.delete(reader.uint64Counter());
  else if (field === Field.newTable) {
    const table = {
      level: number,
      number: reader.uint64Counter(),
      sizeBytes: reader.uint64Counter(),
      smallest: reader.bytes(),
      largest: reader.bytes(),
    };
    manifest.tables.set(table.number, table);
  }
}
