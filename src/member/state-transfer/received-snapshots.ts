/**
 * Snapshots received from other members: `.snap.db` files named as in etcd, or {@link KeptStates}
 * for row streams. Both kinds are complete, verified and durable.
 */

import type { LogIndex } from '../../base/ids.ts';
import type { FileSystem } from '../../base/ports/file-system.ts';
import { SerialQueue } from '../../base/serial-queue.ts';
import type { KeptStates, ReadyState, StagedState } from './ports.ts';
import { SnapshotError } from './snapshot-error.ts';
import {
  type OpenSnapshotReader,
  openBlockingReader,
  type SnapshotReader,
} from './snapshot-reader.ts';

const SNAPSHOT_NAME = /^([0-9a-f]{16})\.snap\.db$/;
/** The prefix of files that are still being received. etcd also removes such files at startup. */
const TEMPORARY_PREFIX = 'tmp-image-';

/** The snapshots in one directory. Methods throw FileError. */
export class ReceivedSnapshots {
  readonly states: KeptStates;
  readonly #directory: string;
  readonly #files: FileSystem;
  readonly #openReader: OpenSnapshotReader;
  readonly #changes = new SerialQueue();
  readonly #kept = new Set<LogIndex>();
  #temporaries = 0;

  /** `directory` is `member/snap`, which must exist. */
  constructor(
    directory: string,
    files: FileSystem,
    states: KeptStates,
    openReader: OpenSnapshotReader = openBlockingReader,
  ) {
    this.states = states;
    this.#directory = directory;
    this.#files = files;
    this.#openReader = openReader;
  }

  /** Whether this process has received the snapshot, made it durable, and not removed it. */
  has(index: LogIndex): boolean {
    return this.#kept.has(index);
  }

  /** Also finds a snapshot that an earlier process received. */
  async isOnDisk(index: LogIndex): Promise<boolean> {
    const file = await this.#files.background.stat(this.#path(index));
    return file !== undefined || this.states.has(index);
  }

  /** Opens the snapshot at `index`, of either kind, before any later {@link removeThrough} runs. */
  openToInstall(index: LogIndex): Promise<ReadyState | SnapshotReader> {
    return this.#changes.run(async () =>
      (await this.states.has(index)) ? this.states.open(index) : this.open(index),
    );
  }

  /** Opens the snapshot at `index`; the caller closes it. Also throws BboltError, SnapshotError. */
  open(index: LogIndex): Promise<SnapshotReader> {
    return this.openFile(this.#path(index));
  }

  /** Like {@link open}, but by path, for a file that still has its temporary name. */
  async openFile(path: string): Promise<SnapshotReader> {
    const snapshot = await this.#openReader(this.#files, path);
    if (snapshot.facts.index > 0) return snapshot;
    await snapshot.close();
    throw new SnapshotError('SNAPSHOT_NO_INDEX', 'the snapshot has no consistent index');
  }

  /** Returns a unique temporary path for an incoming snapshot. */
  newTemporary(): string {
    this.#temporaries++;
    return `${this.#directory}/${TEMPORARY_PREFIX}${this.#temporaries}`;
  }

  /** Renames a synced temporary file to the final name for `index`. Durable when it resolves. */
  async keep(temporary: string, index: LogIndex): Promise<void> {
    const isKept = await this.#keepOnce(index, async () => {
      await this.#files.background.rename(temporary, this.#path(index));
      await this.#files.background.syncDirectory(this.#directory);
    });
    if (!isKept) await this.discardTemporary(temporary);
  }

  /** {@link keep} for a staged state. Resolves to false if the caller has to discard it. */
  keepState(staged: StagedState, index: LogIndex): Promise<boolean> {
    return this.#keepOnce(index, () => staged.keep(index));
  }

  /** Removes a temporary file that is incomplete, invalid or a duplicate. */
  async discardTemporary(temporary: string): Promise<void> {
    await this.#files.background.remove(temporary);
  }

  /** Removes the snapshots at or before `index`, which are obsolete once `index` is applied. */
  removeThrough(index: LogIndex): Promise<void> {
    const forget = (): void => {
      for (const kept of this.#kept) if (kept <= index) this.#kept.delete(kept);
    };
    forget();
    return this.#changes.run(async () => {
      // Again, for a snapshot that was being kept at the time of the call.
      forget();
      await this.#remove((name) => indexOf(name) <= index);
      await this.states.removeThrough(index);
    });
  }

  /** Removes all received files, including temporary ones left by a crash. For startup only. */
  async removeFiles(): Promise<void> {
    await this.#remove((name) => SNAPSHOT_NAME.test(name) || name.startsWith(TEMPORARY_PREFIX));
  }

  #keepOnce(index: LogIndex, keep: () => Promise<void>): Promise<boolean> {
    return this.#changes.run(async () => {
      // Keep the existing snapshot: it may be in use, and has the same rows.
      const isNew = !(await this.isOnDisk(index));
      if (isNew) await keep();
      // An earlier attempt may have renamed its file, and failed before the directory was synced.
      else if (!this.has(index)) await this.#files.background.syncDirectory(this.#directory);
      this.#kept.add(index);
      return isNew;
    });
  }

  async #remove(isObsolete: (name: string) => boolean): Promise<void> {
    const obsolete = (await this.#files.background.list(this.#directory)).filter(isObsolete);
    for (const name of obsolete) await this.#files.background.remove(`${this.#directory}/${name}`);
    if (obsolete.length > 0) await this.#files.background.syncDirectory(this.#directory);
  }

  #path(index: LogIndex): string {
    return `${this.#directory}/${snapshotFileName(index)}`;
  }
}

/** File name of the snapshot that ends with entry `index`, such as `00000000000003e8.snap.db`. */
export function snapshotFileName(index: LogIndex): string {
  return `${index.toString(16).padStart(16, '0')}.snap.db`;
}

/** Parses the raft index from a snapshot's file name; NaN for other files. */
function indexOf(name: string): LogIndex {
  return Number.parseInt(SNAPSHOT_NAME.exec(name)?.[1] ?? '', 16);
}
