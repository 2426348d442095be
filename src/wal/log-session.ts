import type { FileSystem } from '../base/ports/file-system.ts';
import type { Logger } from '../base/ports/logger.ts';
import { Snapshot } from '../pb/index.ts';
import type { WalBatch } from './batch.ts';
import type { LogLimits } from './ports.ts';
import { SnapshotFiles } from './snapshot-files.ts';
import type { WalPosition } from './wal-position.ts';
import { WalWriter, type WalWriterOptions } from './wal-writer.ts';

/** A LogWriter call as plain data, so that it can be posted to another thread. */
export type LogCommand =
  | { readonly kind: 'append'; readonly batch: WalBatch }
  | { readonly kind: 'snapshot' /** Encoded raftpb.Snapshot. */; readonly bytes: Uint8Array }
  | { readonly kind: 'purge'; readonly limits: LogLimits }
  | { readonly kind: 'close' };

/**
 * Size limit of a group commit: at this size it is written and synced, even if more batches are
 * queued.
 */
export const GROUP_BYTES_MAX: number = 4 * 1024 * 1024;

export interface LogSessionOptions {
  readonly files: FileSystem;
  readonly logger: Logger;
  /** The end of the WAL, from `createWal` or `openWal`. */
  readonly position: WalPosition;
  /** The directory of the .snap files. It must exist. */
  readonly snapshotDirectory: string;
  readonly segmentBytes?: number;
  /** See WalWriterOptions. */
  readonly checkSpace?: WalWriterOptions['checkSpace'];
  readonly onCut?: WalWriterOptions['onCut'];
}

/** Executes LogWriter commands synchronously, on the WAL thread or in the simulator. */
export class LogSession {
  readonly #writer: WalWriter;
  readonly #snapshots: SnapshotFiles;

  constructor(options: LogSessionOptions) {
    const { files, logger, snapshotDirectory: directory } = options;
    this.#writer = new WalWriter(options, options.position);
    this.#snapshots = new SnapshotFiles({ files, logger, directory });
  }

  /**
   * Executes commands in order. After each group commit or other command, calls `completed` with
   * the number of commands that just finished. Throws WalError, after which the session is
   * unusable.
   */
  execute(commands: readonly LogCommand[], completed: (count: number) => void): void {
    for (let start = 0; start < commands.length;) {
      const command = commands[start] as LogCommand;
      let count = 1;
      if (command.kind === 'append') {
        const group = consecutiveAppends(commands, start);
        this.#writer.append(group);
        count = group.length;
      } else {
        this.#executeOne(command);
      }
      start += count;
      completed(count);
    }
  }

  /** Does one step of background work (preallocation). Returns false if there is none left. */
  idle(): boolean {
    return this.#writer.prepareNext();
  }

  checkInvariants(): void {
    this.#writer.checkInvariants();
  }

  #executeOne(command: Exclude<LogCommand, { kind: 'append' }>): void {
    switch (command.kind) {
      case 'snapshot': {
        const snapshot = Snapshot.decode(command.bytes);
        this.#snapshots.save(snapshot, () => this.#writer.saveSnapshot(snapshot.metadata));
        return;
      }
      case 'purge':
        this.#writer.purge(command.limits.maxWals);
        this.#snapshots.purge(command.limits.maxSnapshots, this.#writer.startIndex);
        return;
      case 'close':
        this.#writer.close();
    }
  }
}

/** The batches of the consecutive appends from `start`, until they reach GROUP_BYTES_MAX. */
function consecutiveAppends(commands: readonly LogCommand[], start: number): WalBatch[] {
  const group: WalBatch[] = [];
  let bytes = 0;
  for (let at = start; at < commands.length && bytes < GROUP_BYTES_MAX; at++) {
    const command = commands[at] as LogCommand;
    if (command.kind !== 'append') break;
    group.push(command.batch);
    bytes += command.batch.bytes.length;
  }
  return group;
}
