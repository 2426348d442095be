/**
 * Leaves `member/snap/db` as a real etcd would: all of the state in one file, for an etcd that is
 * started on this data directory, and for an operator who copies that file as a backup. Our own state stays
 * beside it, and knows the file (`db-fingerprint.ts`).
 */
import type { Backend } from '../../base/ports/backend.ts';
import type { FileSystem } from '../../base/ports/file-system.ts';
import type { Logger } from '../../base/ports/logger.ts';
import type { WriteBuffer } from '../../mvcc/index.ts';
import type { StateWriting, WriteState } from '../snapshot/ports.ts';
import { openSnapshot } from '../snapshot/snapshot-file.ts';
import { isUnreadable } from './database-choice.ts';
import {
  type DbFingerprint,
  knownFingerprints,
  printOf,
  rememberDatabases,
} from './db-fingerprint.ts';
import { DATABASE, EtcdDbFiles } from './etcd-db-files.ts';

/** The new file until it is whole. Starts remove it, those of etcd, too. */
const UNFINISHED = 'tmp-image-db';

export interface DatabaseFilePorts {
  readonly files: FileSystem;
  readonly logger: Logger;
  readonly writeState: WriteState;
}

/** A state, and what brings changes of it to disk. */
export interface WrittenState {
  readonly backend: Backend;
  readonly buffer: WriteBuffer;
}

export class DatabaseFile {
  readonly #directory: string;
  readonly #ports: DatabaseFilePorts;

  /** `directory` is the existing folder `member/snap`. */
  constructor(directory: string, ports: DatabaseFilePorts) {
    this.#directory = directory;
    this.#ports = ports;
  }

  /**
   * Puts all that is applied into the file, for good when this resolves. Leaves it alone if it has
   * all of it. When this rejects, as {@link WriteState} does, the former file is still there.
   */
  async write(state: WrittenState, how: Omit<StateWriting, 'path'>): Promise<void> {
    const { files, logger } = this.#ports;
    const { backend, buffer } = state;
    await buffer.flush();
    const former = readablePrint(EtcdDbFiles.find(this.#directory, files, logger));
    const isKnown = former !== undefined && knownFingerprints(backend).includes(former.digest);
    if (isKnown && former.index === buffer.durableIndex) return;
    how.stop.throwIfAborted();
    const path = `${this.#directory}/${UNFINISHED}`;
    removeIfThere(path, files);
    const fields = {
      path: `${this.#directory}/${DATABASE}`,
      'consistent-index': buffer.durableIndex,
    };
    logger.info('writing the database file', fields);
    try {
      await this.#ports.writeState(backend, { ...how, path });
      await this.#putInPlace(path, state, former);
      logger.info('wrote the database file', fields);
    } catch (error) {
      removeIfThere(path, files);
      throw error;
    }
  }

  /** The size so far of the file that {@link write} is writing; 0 if there is none. */
  get writtenBytes(): number {
    return this.#ports.files.stat(`${this.#directory}/${UNFINISHED}`)?.sizeBytes ?? 0;
  }

  /** Gives the new file its name. Whichever of the two a crash leaves there, the state knows it. */
  async #putInPlace(
    path: string,
    { buffer }: WrittenState,
    former: DbFingerprint | undefined,
  ): Promise<void> {
    const { files } = this.#ports;
    const print = printAt(path, files);
    rememberDatabases(buffer, former === undefined ? [print] : [print, former]);
    await buffer.flush();
    files.rename(path, `${this.#directory}/${DATABASE}`);
    files.syncDirectory(this.#directory);
  }
}

/** A database that cannot be read is replaced like any other outdated one. */
function readablePrint(former: EtcdDbFiles | undefined): DbFingerprint | undefined {
  try {
    return former?.print;
  } catch (error) {
    if (isUnreadable(error)) return undefined;
    throw error;
  }
}

function printAt(path: string, files: FileSystem): DbFingerprint {
  const opened = openSnapshot(files, path);
  try {
    return printOf(opened.file, opened.facts.index);
  } finally {
    opened.close();
  }
}

function removeIfThere(path: string, files: FileSystem): void {
  if (files.stat(path) !== undefined) files.remove(path);
}
