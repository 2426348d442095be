/** Defragments a stopped member's backend, to reclaim the disk space of deleted rows. */
import { dirname } from 'node:path';
import { humanBytes } from '../../base/human-bytes.ts';
import type { FileSystem } from '../../base/ports/file-system.ts';
import type { LogFields, Logger } from '../../base/ports/logger.ts';
import type { BboltFile } from '../../bbolt/index.ts';
import { writeDatabase } from '../../member/state-transfer/write-database.ts';
import { openStateDir } from '../../server/disk-backend/state-dir.ts';
import { fileSource } from './database-source.ts';
import { type DataDirPaths, layoutOf, withDatabase } from './open-data-dir.ts';
import type { OfflinePorts, StoppedPorts } from './ports.ts';
import { checkPages } from './snapshot-status.ts';

/** The temporary name of the new database. etcd removes `db.tmp*` files at startup. */
const TEMPORARY = 'db.tmp.defrag';

interface Sizes {
  readonly bytes: number;
  /** Undefined for the etcd-ts backend, which does not report it. */
  readonly inUseBytes?: number;
}

interface DefragmentPorts extends StoppedPorts, Pick<OfflinePorts, 'yieldTurn' | 'clock'> {
  readonly logger: Logger;
}

/**
 * Defragments the backend that `layoutOf` selects. Rejects with OFFLINE_REFUSED or BACKEND_LOCKED
 * if it is in use, or with FileError, BboltError or BackendError; the data is then unchanged. A
 * crash leaves either the old database or the new one.
 */
export async function defragment(paths: DataDirPaths, ports: DefragmentPorts): Promise<void> {
  const layout = await layoutOf(paths, ports);
  if (layout === 'etcd-ts') await compactBackend(paths.kv, ports);
  else await rewriteDatabase(paths.database, ports);
}

async function compactBackend(path: string, ports: DefragmentPorts): Promise<void> {
  // As at startup, this also removes incomplete backends next to the current one.
  const backend = await openStateDir(path, ports.files, ports.openBackend);
  try {
    const sizes = async (): Promise<Sizes> => ({ bytes: await backend.sizeBytes() });
    const before = await sizes();
    const compact = async (): Promise<Sizes> => {
      await backend.compact({});
      return sizes();
    };
    await runAndLog({ path, before }, compact, ports);
  } finally {
    await backend.close();
  }
}

async function rewriteDatabase(path: string, ports: DefragmentPorts): Promise<void> {
  const { files, yieldTurn } = ports;
  await withDatabase(path, ports, async (file) => {
    const bytes = files.stat(path)?.sizeBytes ?? file.sizeBytes;
    const { pagesInUse } = await checkPages(file, yieldTurn);
    const before = { bytes, inUseBytes: pagesInUse * file.meta.pageBytes };
    await runAndLog({ path, before }, () => rewrite(file, path, files), ports);
  });
}

/** Copies all rows into a new file, then renames it over the old one. */
async function rewrite(file: BboltFile, path: string, files: FileSystem): Promise<Sizes> {
  const directory = dirname(path);
  const temporary = `${directory}/${TEMPORARY}`;
  files.removeTree(temporary);
  try {
    const output = files.open(temporary, 'create');
    try {
      await writeDatabase(fileSource(file), new Map(), output);
      const bytes = output.sizeBytes();
      files.rename(temporary, path);
      files.syncDirectory(directory);
      return { bytes, inUseBytes: bytes };
    } finally {
      output.close();
    }
  } catch (error) {
    files.removeTree(temporary);
    throw error;
  }
}

async function runAndLog(
  { path, before }: { path: string; before: Sizes },
  work: () => Promise<Sizes>,
  { clock, logger }: DefragmentPorts,
): Promise<void> {
  const startMs = clock.monotonicMs();
  logger.info('defragmenting', { path, ...sizeFields(before) });
  const after = await work();
  logger.info('finished defragmenting directory', {
    path,
    ...sizeFields(after, before),
    took: `${Math.round(clock.monotonicMs() - startMs)}ms`,
  });
}

function sizeFields({ bytes, inUseBytes }: Sizes, before?: Sizes): LogFields {
  return {
    ...(before && { 'current-db-size-bytes-diff': bytes - before.bytes }),
    'current-db-size-bytes': bytes,
    'current-db-size': humanBytes(bytes),
    ...(inUseBytes !== undefined && {
      ...(before?.inUseBytes !== undefined && {
        'current-db-size-in-use-bytes-diff': inUseBytes - before.inUseBytes,
      }),
      'current-db-size-in-use-bytes': inUseBytes,
      'current-db-size-in-use': humanBytes(inUseBytes),
    }),
  };
}
