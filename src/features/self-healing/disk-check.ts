/**
 * Measures WAL fsync latency once at startup, if `--slow-disk-threshold` is set, and logs what the
 * result means for write throughput. The result is advice only: `slow-disk.ts` takes its own
 * samples.
 */
import { goDurationText } from '../../base/go-duration.ts';
import type { Clock } from '../../base/ports/clock.ts';
import { FileError, type FileSystem } from '../../base/ports/file-system.ts';
import type { Logger } from '../../base/ports/logger.ts';

/** The measurement stops after this many fsyncs, or after {@link CHECK_MS} on a slow disk. */
const SYNCS = 21;
const CHECK_MS = 500;
/** Median fsync latency above which the result is logged as a warning. */
const GOOD_MS = 10;

interface DiskCheckPorts {
  readonly files: FileSystem;
  readonly clock: Clock;
  readonly logger: Logger;
}

/**
 * Times fsyncs of a temporary file in the WAL directory, blocking the thread. A FileError is logged
 * and does not prevent the start.
 */
export function checkDisk(folder: string, thresholdMs: number, ports: DiskCheckPorts): void {
  try {
    measureDisk(folder, thresholdMs, ports);
  } catch (error) {
    if (!(error instanceof FileError)) throw error;
    ports.logger.warn('failed to measure WAL fsync latency', { error });
  }
}

function measureDisk(folder: string, thresholdMs: number, ports: DiskCheckPorts): void {
  const times = timeSyncs(`${folder}/disk-check.tmp`, ports).sort((a, b) => a - b);
  // The median. The lower bound keeps the rate below finite when fsync is a no-op.
  const ms = Math.max(times[times.length >> 1] ?? 0, 0.001);
  const rate = `one client gets at most ${Math.ceil(1000 / ms)} writes a second`;
  const rating =
    (ms >= thresholdMs && 'too slow for a leader; put the WAL on a dedicated SSD (--wal-dir)') ||
    (ms > GOOD_MS && 'fast enough for light use, but slow for Kubernetes') ||
    'fast enough for any use';
  const fields = { folder, 'sync-takes': goDurationText(ms), meaning: `${rating}: ${rate}` };
  ports.logger[ms > GOOD_MS ? 'warn' : 'info']('measured WAL fsync latency', fields);
}

/** Appends and fsyncs one page at a time; returns the duration of each step in ms. */
function timeSyncs(path: string, { files, clock }: DiskCheckPorts): number[] {
  // A crash during an earlier measurement may have left the file.
  if (files.stat(path) !== undefined) files.remove(path);
  const file = files.open(path, 'create');
  const page = new Uint8Array(4096).fill(1);
  const endMs = clock.monotonicMs() + CHECK_MS;
  const times: number[] = [];
  try {
    while (times.length < SYNCS && clock.monotonicMs() < endMs) {
      const sinceMs = clock.monotonicMs();
      file.write(page, times.length * page.length);
      file.dataSync();
      times.push(clock.monotonicMs() - sinceMs);
    }
    return times;
  } finally {
    file.close();
    files.remove(path);
  }
}
