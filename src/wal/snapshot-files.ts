/**
 * The `.snap` files, like etcd's `Snapshotter`: each stores one raft snapshot, and is named by its
 * term and index. The snapshot's data is opaque here.
 */
import { crc32c } from '../base/crc32c.ts';
import type { FileSystem } from '../base/ports/file-system.ts';
import type { Logger } from '../base/ports/logger.ts';
import { Snapshot, SnapshotFile, WireError } from '../pb/index.ts';
import type { SnapshotId } from './log-contents.ts';
import { hex16 } from './segment-name.ts';
import { tryPurge } from './try-purge.ts';
import { asWalError, WalError } from './wal-error.ts';

export interface SnapshotFilesOptions {
  readonly files: FileSystem;
  readonly logger: Logger;
  /** The directory `member/snap`. It must exist. */
  readonly directory: string;
}

/** Methods throw WalError. */
export class SnapshotFiles {
  readonly #files: FileSystem;
  readonly #logger: Logger;
  readonly #directory: string;

  constructor(options: SnapshotFilesOptions) {
    this.#files = options.files;
    this.#logger = options.logger;
    this.#directory = options.directory;
  }

  /**
   * Writes a snapshot atomically. It is durable on return. `record` is called before the file gets
   * its name: tools such as Gardener's sidecar take the newest file, and report corruption if the WAL
   * does not record it. A record without a file is harmless, since the WAL is purged only later.
   */
  save(snapshot: Snapshot, record?: () => void): void {
    const { term, index } = snapshot.metadata;
    const content = encodeSnapshotFile(snapshot);
    // Without the .snap suffix it is never loaded, and etcd removes `tmp*` files at startup.
    const temporary = this.#path('tmp-snapshot');
    this.#run(() => {
      if (this.#files.stat(temporary) !== undefined) this.#files.remove(temporary);
      const file = this.#files.open(temporary, 'create');
      try {
        file.write(content, 0);
        file.dataSync();
      } finally {
        file.close();
      }
      record?.();
      this.#files.rename(temporary, this.#path(`${hex16(term)}-${hex16(index)}.snap`));
      this.#files.syncDirectory(this.#directory);
    });
  }

  /**
   * Loads the newest intact snapshot that is listed in `valid`; undefined if there is none. A
   * corrupt file is renamed to `.broken`, and the next older one is tried.
   */
  loadNewest(valid: readonly SnapshotId[]): Snapshot | undefined {
    return this.#run(() => {
      for (const name of this.#names().reverse()) {
        const snapshot = this.#loadOrMarkBroken(name);
        if (snapshot === undefined) continue;
        const { index, term } = snapshot.metadata;
        if (valid.some((id) => id.index === index && id.term === term)) return snapshot;
      }
      return undefined;
    });
  }

  /** The index in the name of the newest file, which may be corrupt; undefined without files. */
  newestIndex(): number | undefined {
    const name = this.#run(() => this.#names().at(-1));
    return name === undefined ? undefined : indexOf(name);
  }

  /**
   * Removes the oldest files until `maxSnapshots` remain; 0 keeps all. Files at or after
   * `startIndex` are kept, because a restart may need them.
   */
  purge(maxSnapshots: number, startIndex: number): void {
    tryPurge(this.#logger, () => {
      if (maxSnapshots === 0) return;
      const names = this.#names();
      for (const name of names.slice(0, Math.max(0, names.length - maxSnapshots))) {
        if (indexOf(name) >= startIndex) continue;
        this.#files.remove(this.#path(name));
        this.#logger.info('purged', { path: this.#path(name) });
      }
    });
  }

  /** Names of snapshots, oldest first. */
  #names(): string[] {
    return this.#files.list(this.#directory).filter((name) => SNAPSHOT_NAME.test(name));
  }

  #loadOrMarkBroken(name: string): Snapshot | undefined {
    const path = this.#path(name);
    try {
      return decodeSnapshotFile(this.#files.readFile(path));
    } catch (error) {
      if (!(error instanceof WalError)) throw error;
      const brokenPath = `${path}.broken`;
      this.#files.rename(path, brokenPath);
      this.#files.syncDirectory(this.#directory);
      const fields = { path, 'broken-path': brokenPath, error: error.message };
      this.#logger.warn('renamed to a broken snap file', fields);
      return undefined;
    }
  }

  #path(name: string): string {
    return `${this.#directory}/${name}`;
  }

  #run<T>(operation: () => T): T {
    try {
      return operation();
    } catch (error) {
      throw asWalError(error);
    }
  }
}

const SNAPSHOT_NAME = /^[0-9a-f]{16}-([0-9a-f]{16})\.snap$/;

function indexOf(name: string): number {
  return Number.parseInt(SNAPSHOT_NAME.exec(name)?.[1] ?? '', 16);
}

/**
 * The snapshot file that a restore has left in `directory`, until it is purged. It is in term 1, which has only the
 * entries that add the initial members.
 */
export function restoredSnapshot(
  files: FileSystem,
  directory: string,
): { readonly path: string; readonly index: number } | undefined {
  const isRestored = (name: string) => name.startsWith(hex16(1)) && SNAPSHOT_NAME.test(name);
  const name = files.list(directory).findLast(isRestored);
  return name === undefined ? undefined : { path: `${directory}/${name}`, index: indexOf(name) };
}

export function encodeSnapshotFile(snapshot: Snapshot): Uint8Array {
  const data = Snapshot.encode(snapshot);
  return SnapshotFile.encode({ crc: crc32c(data), data });
}

/** Content of a .snap file. Throws SNAP_EMPTY, SNAP_CRC_MISMATCH and SNAP_CORRUPT. */
export function decodeSnapshotFile(bytes: Uint8Array): Snapshot {
  try {
    const { crc, data } = SnapshotFile.decode(bytes);
    if (data === undefined || data.length === 0 || crc === 0) {
      throw new WalError('SNAP_EMPTY', 'snap: empty snapshot');
    }
    if (crc32c(data) !== crc) throw new WalError('SNAP_CRC_MISMATCH', 'snap: crc mismatch');
    return Snapshot.decode(data);
  } catch (cause) {
    if (!(cause instanceof WireError)) throw cause;
    throw new WalError('SNAP_CORRUPT', `snap: ${cause.message}`, { cause });
  }
}
