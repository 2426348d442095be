/**
 * Snapshots from other members, as files in the snapshot folder with the names that real etcd gives
 * them, or as kept states if they came as a row stream. Either is complete, checked and on disk.
 */

import type { LogIndex } from '../../base/ids.ts';
import type { FileSystem } from '../../base/ports/file-system.ts';
import { SerialQueue } from '../../base/serial-queue.ts';
import type { KeptStates, StagedState } from './ports.ts';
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
  readonly #changes = new SerialQueue();
  /** The index of a snapshot that may have its name already, but is not durable yet. */
  #keeping: LogIndex | undefined;
  #temporaries = 0;

  /** `directory` is the existing folder `member/snap`. */
  constructor(directory: string, files: FileSystem, states: KeptStates) {
    this.states = states;
    this.#directory = directory;
    this.#files = files;
  }

  has(index: LogIndex): boolean {
    if (index === this.#keeping) return false;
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
   * when it resolves.
   */
  async keep(temporary: string, index: LogIndex): Promise<void> {
    const isKept = await this.#keepOnce(index, async () => {
      await this.#files.background.rename(temporary, this.#path(index));
      await this.#files.background.syncDirectory(this.#directory);
    });
    if (!isKept) await this.giveUp(temporary);
  }

  /** {@link keep} for a staged state. Resolves to false if the caller has to discard it. */
  keepState(staged: StagedState, index: LogIndex): Promise<boolean> {
    return this.#keepOnce(index, () => staged.keep(index));
  }

  /** Removes a file that was not received to its end. */
  async giveUp(temporary: string): Promise<void> {
    await this.#files.background.remove(temporary);
  }

  /**
   * Removes snapshots that end with entry `index` or before: a state that has it needs none of
   * them.
   */
  removeThrough(index: LogIndex): Promise<void> {
    return this.#changes.run(async () => {
      await this.#remove((name) => indexOf(name) <= index);
      await this.states.removeThrough(index);
    });
  }

  /** Removes every file, and what a crash left unfinished. Only a start may do so. */
  async removeFiles(): Promise<void> {
    await this.#remove((name) => SNAPSHOT_NAME.test(name) || name.startsWith(TEMPORARY_PREFIX));
  }

  #keepOnce(index: LogIndex, keep: () => Promise<void>): Promise<boolean> {
    return this.#changes.run(async () => {
      // The snapshot that is there may be in use, and has the same rows.
      if (this.has(index)) return false;
      this.#keeping = index;
      try {
        await keep();
        return true;
      } finally {
        this.#keeping = undefined;
      }
    });
  }

  async #remove(isUseless: (name: string) => boolean): Promise<void> {
    const useless = this.#files.list(this.#directory).filter(isUseless);
    for (const name of useless) await this.#files.background.remove(`${this.#directory}/${name}`);
    if (useless.length > 0) await this.#files.background.syncDirectory(this.#directory);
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
