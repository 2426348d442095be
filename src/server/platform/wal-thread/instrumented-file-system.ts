/** Measures how long writes and syncs of the log take, for the metrics, and tells of slow syncs. */
import { goDurationText } from '../../../base/go-duration.ts';
import type { FileHandle, FileSystem } from '../../../base/ports/file-system.ts';
import type { Logger } from '../../../base/ports/logger.ts';
import type { WalMeters } from '../../meters/disk-meters.ts';

/** A sync of the log that takes longer is told of, as by etcd. */
const SYNC_MS_EXPECTED = 1000;

export interface InstrumentedFileSystemPorts {
  readonly meters: WalMeters;
  readonly logger: Pick<Logger, 'warn'>;
}

/** The same files, measured: those in `snapshotDirectory` as .snap files, all others as the log. */
export function instrumentedFileSystem(
  files: FileSystem,
  snapshotDirectory: string,
  ports: InstrumentedFileSystemPorts,
): FileSystem {
  return {
    open: (path, mode) => {
      const file = files.open(path, mode);
      return path.startsWith(`${snapshotDirectory}/`)
        ? measuredSnapshot(file, ports.meters)
        : measuredSegment(file, ports);
    },
    readFile: (path) => files.readFile(path),
    stat: (path) => files.stat(path),
    list: (path) => files.list(path),
    makeDirectory: (path) => files.makeDirectory(path),
    rename: (from, to) => files.rename(from, to),
    remove: (path) => files.remove(path),
    removeTree: (path) => files.removeTree(path),
    syncDirectory: (path) => files.syncDirectory(path),
  };
}

function measuredSegment(
  file: FileHandle,
  { meters, logger }: InstrumentedFileSystemPorts,
): FileHandle {
  let isWritten = false;
  return {
    ...forwarded(file),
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
      // A segment that is made ahead of need is synced too, but nobody waits for that.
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

function measuredSnapshot(file: FileHandle, meters: WalMeters): FileHandle {
  return {
    ...forwarded(file),
    dataSync: () => {
      const startMs = performance.now();
      file.dataSync();
      meters.snapshotSyncSeconds.observe((performance.now() - startMs) / 1000);
    },
  };
}

/** The same file as an object that can be spread: the methods of a class cannot. */
function forwarded(file: FileHandle): FileHandle {
  return {
    path: file.path,
    sizeBytes: () => file.sizeBytes(),
    read: (target, position) => file.read(target, position),
    write: (bytes, position) => file.write(bytes, position),
    truncate: (sizeBytes) => file.truncate(sizeBytes),
    preallocate: (sizeBytes) => file.preallocate(sizeBytes),
    dataSync: () => file.dataSync(),
    close: () => file.close(),
  };
}
