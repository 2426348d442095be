/** Times WAL writes and fsyncs for the metrics, and logs slow fsyncs. */
import { goDurationText } from '../../../base/go-duration.ts';
import type { FileHandle, FileSystem } from '../../../base/ports/file-system.ts';
import type { Logger } from '../../../base/ports/logger.ts';
import type { WalMeters } from '../../../member/meters/disk-meters.ts';

/** A WAL fsync that takes longer is logged, as in etcd. */
const SYNC_MS_EXPECTED = 1000;

export interface InstrumentedFileSystemPorts {
  readonly meters: WalMeters;
  readonly logger: Pick<Logger, 'warn'>;
}

/**
 * Wraps `files` with timing. Files in `snapshotDirectory` count as .snap files, and all others as
 * WAL segments.
 */
export function instrumentedFileSystem(
  files: FileSystem,
  snapshotDirectory: string,
  ports: InstrumentedFileSystemPorts,
): FileSystem {
  return {
    open: (path, mode) => {
      const file = files.open(path, mode);
      return path.startsWith(`${snapshotDirectory}/`)
        ? instrumentSnapshot(file, ports.meters)
        : instrumentSegment(file, ports);
    },
    readFile: (path) => files.readFile(path),
    stat: (path) => files.stat(path),
    list: (path) => files.list(path),
    makeDirectory: (path) => files.makeDirectory(path),
    rename: (from, to) => files.rename(from, to),
    remove: (path) => files.remove(path),
    removeTree: (path) => files.removeTree(path),
    syncDirectory: (path) => files.syncDirectory(path),
    background: files.background,
  };
}

function instrumentSegment(
  file: FileHandle,
  { meters, logger }: InstrumentedFileSystemPorts,
): FileHandle {
  let isWritten = false;
  return {
    ...delegateTo(file),
    write: (bytes, position) => {
      isWritten = true;
      const startMs = performance.now();
      file.write(bytes, position);
      meters.writeSeconds.observe((performance.now() - startMs) / 1000);
      meters.addWrittenBytes(bytes.length);
    },
    dataSync: () => {
      const startMs = performance.now();
      file.dataSync();
      // A preallocated segment is synced too, but no request waits for that, so it is not counted.
      if (!isWritten) return;
      isWritten = false;
      const tookMs = performance.now() - startMs;
      meters.syncSeconds.observe(tookMs / 1000);
      if (tookMs <= SYNC_MS_EXPECTED) return;
      logger.warn('slow fdatasync', {
        took: goDurationText(tookMs),
        'expected-duration': goDurationText(SYNC_MS_EXPECTED),
      });
    },
  };
}

function instrumentSnapshot(file: FileHandle, meters: WalMeters): FileHandle {
  return {
    ...delegateTo(file),
    dataSync: () => {
      const startMs = performance.now();
      file.dataSync();
      meters.snapshotSyncSeconds.observe((performance.now() - startMs) / 1000);
    },
  };
}

/** Delegates to `file` from a plain object. Spreading a class instance would lose its methods. */
function delegateTo(file: FileHandle): FileHandle {
  return {
    path: file.path,
    sizeBytes: () => file.sizeBytes(),
    read: (target, position) => file.read(target, position),
    write: (bytes, position) => file.write(bytes, position),
    truncate: (sizeBytes) => file.truncate(sizeBytes),
    preallocate: (sizeBytes) => file.preallocate(sizeBytes),
    tryAllocate: (start, end) => file.tryAllocate(start, end),
    writeZeros: (start, end) => file.writeZeros(start, end),
    dataSync: () => file.dataSync(),
    dataSyncAsync: () => file.dataSyncAsync(),
    close: () => file.close(),
  };
}
