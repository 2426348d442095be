/**
 * Verifies LevelDB's files without LevelDB, which never checks the checksums of its tables. On a
 * corrupt table it hides rows, brings removed ones back, or aborts the process.
 */
import { readdir, readFile } from 'node:fs/promises';
import { BackendError } from '../../../base/ports/backend.ts';
import { currentManifest, fileName, ifPresent, type Manifest, tablePath } from './manifest.ts';
import { tableFault } from './table.ts';

/**
 * Rejects with BACKEND_CORRUPT, naming the file, or with the error of a failed read. Read-only.
 *
 * The store may be open meanwhile: a table is complete before the manifest lists it, and never
 * changes. A missing file is left to LevelDB to report, since a merge may just have removed it.
 */
export async function verifyLevelFiles(directory: string): Promise<void> {
  // List the files first, so that none of them is newer than the manifest that is read.
  const names = (await ifPresent(readdir(directory))) ?? [];
  const manifest = await currentManifest(directory);
  if (manifest === undefined) return;
  const unlisted = tableOfLostEdit(manifest, names);
  if (unlisted !== undefined) {
    const log = fileName(manifest.log, 'log');
    throw corrupt(manifest.path, `it names ${log}, which is missing, and not ${unlisted}`);
  }
  for (const { number, sizeBytes: size } of manifest.tables.values()) {
    const path = tablePath(directory, number);
    const table = await ifPresent(readFile(path));
    if (table === undefined) continue;
    const fault =
      table.length === size ? tableFault(table) : `expected ${size} bytes, found ${table.length}`;
    if (fault !== undefined) throw corrupt(path, fault);
  }
}

/**
 * Finds a table whose manifest edit was lost. LevelDB mistakes a truncated manifest for a torn
 * write, and deletes such tables. After a real torn write, the table's source log still exists.
 */
function tableOfLostEdit({ log, tables }: Manifest, names: string[]): string | undefined {
  if (log === 0 || names.includes(fileName(log, 'log'))) return undefined;
  return names.find((name) => {
    const number = Number(/^(\d+)\.ldb$/.exec(name)?.[1]);
    return number > log && !tables.has(number);
  });
}

function corrupt(path: string, fault: string): BackendError {
  return new BackendError('BACKEND_CORRUPT', `${path} is corrupt: ${fault}`);
}
