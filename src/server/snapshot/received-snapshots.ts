/**
 * Snapshots from other members, as files in the snapshot folder with the names that real etcd gives
 * them, or as kept states if they came as a row stream. Either is complete, checked and on disk.
 */
import type { LogIndex } from '../../base/ids.ts';
import type { FileSystem } from '../../base/ports/file-system.ts';
import type { KeptStates } from './ports.ts';
import { SnapshotError } from './snapshot-error.ts';
import { type OpenedSnapshot, openSnapshot } from './snapshot-file.ts';

const SNAPSHOT_NAME = /^([0-9a-f]{16})\.snap\.db$/;
/** Name of a file that is still being received. A start of real etcd removes such files, too. */
const TEMPORARY_PREFIX = 'tmp-image-';

/** The snapshots in one folder. Methods throw FileError. */
export class ReceivedSnapshots {
  readonly states: KeptStates;
  readonly #directory: string;
  readonly #files: FileSystem;
  #temporaries = 0;

  /** `directory` is the existing folder `member/snap`. */
  constructor(directory: string, files: FileSystem, states: KeptStates) {
    this.states = states;
    this.#directory = directory;
    this.#files = files;
  }

  has(index: LogIndex): boolean {
    return this.#files.stat(this.#path(index)) !== undefined || this.states.has(index);
  }

  /**
   * Opens the file that ends with entry `index`; to be closed. Throws BboltError and
   * SnapshotError, too.
   */
  open(index: LogIndex): OpenedSnapshot {
    return this.openFile(this.#path(index));
  }

  /** The same as {@link open}, for a file that has not got its name yet. */
  openFile(path: string): OpenedSnapshot {
    const snapshot = openSnapshot(this.#files, path);
    if (snapshot.facts.index > 0) return snapshot;
    snapshot.close();
    throw new SnapshotError('SNAPSHOT_NO_INDEX', 'the snapshot has no consistent index');
  }

  /** A path of its own for a snapshot that is about to be received. */
  newTemporary(): string {
    this.#temporaries++;
    return `${this.#directory}/${TEMPORARY_PREFIX}${this.#temporaries}`;
  }

  /**
   * Gives a file that is on disk the name of the snapshot that ends with entry `index`; durable
   * when it returns.
   */
  keep(temporary: string, index: LogIndex): void {
    if (this.has(index)) {
      // The one that is there may be in use, and is as good.
      this.#files.remove(temporary);
      return;
    }
    this.#files.rename(temporary, this.#path(index));
    this.#files.syncDirectory(this.#directory);
  }

  /** Removes a file that was not received to its end. */
  giveUp(temporary: string): void {
    if (this.#files.stat(temporary) !== undefined) this.#files.remove(temporary);
  }

  /**
   * Removes snapshots that end with entry `index` or before: a state that has it needs none of
   * them.
   */
  removeThrough(index: LogIndex): void {
    this.#remove((name) => indexOf(name) <= index);
    this.states.removeThrough(index);
  }

  /** Removes every file, and what a crash left unfinished. Only a start may do so. */
  removeFiles(): void {
    this.#remove((name) => SNAPSHOT_NAME.test(name) || name.startsWith(TEMPORARY_PREFIX));
  }

  #remove(isUseless: (name: string) => boolean): void {
    const useless = this.#files.list(this.#directory).filter(isUseless);
    for (const name of useless) this.#files.remove(`${this.#directory}/${name}`);
    if (useless.length > 0) this.#files.syncDirectory(this.#directory);
  }

  #path(index: LogIndex): string {
    return `${this.#directory}/${snapshotFileName(index)}`;
  }
}

/** File name of the snapshot that ends with entry `index`, such as `00000000000003e8.snap.db`. */
export function snapshotFileName(index: LogIndex): string {
  return `${index.toString(16).padStart(16, '0')}.snap.db`;
}

/** The entry that a snapshot ends with, by its file name; NaN for other files. */
function indexOf(name: string): LogIndex {
  return Number.parseInt(SNAPSHOT_NAME.exec(name)?.[1] ?? '', 16);
}
