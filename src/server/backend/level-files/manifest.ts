/** Reads from LevelDB's manifest which files make up the store. */
import { Reader } from '../../../pb/index.ts';
import { recordsOf } from './log-records.ts';

/** The fields of a version edit (LevelDB's `version_edit.cc`) that are not just one number. */
const Field = { comparator: 1, log: 2, compactPointer: 5, deletedTable: 6, newTable: 7 } as const;

export interface Manifest {
  /** The number of the oldest log that is not in a table yet; 0 if there is none. */
  log: number;
  /** The size of each table, by its number. */
  readonly tables: Map<number, number>;
}

/** Applies the edits up to the first torn or corrupt one. */
export function readManifest(bytes: Uint8Array): Manifest {
  const manifest = { log: 0, tables: new Map<number, number>() };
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
    manifest.tables.set(reader.uint64Counter(), reader.uint64Counter());
    // Its smallest and its largest key.
    reader.bytes();
    reader.bytes();
  }
}
