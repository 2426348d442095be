/**
 * Exports the backend to `member/snap/db` in etcd's format, so that etcd can start on this data
 * directory and an operator can copy the file as a backup. `member/kv` is kept, and records the
 * file's fingerprint (`db-fingerprint.ts`).
 */
import type { Backend } from '../../base/ports/backend.ts';
import type { FileSystem } from '../../base/ports/file-system.ts';
import type { Logger } from '../../base/ports/logger.ts';
import { BboltFile, readAsync } from '../../bbolt/index.ts';
import type { WriteBuffer } from '../../mvcc/index.ts';
import type { StateWriting, WriteState } from '../state-transfer/ports.ts';
import { factsIn, withFilePath } from '../state-transfer/snapshot-file.ts';
import { isUnreadable } from './database-choice.ts';
import {
  type DbFingerprint,
  fingerprintOf,
  isKnownDatabase,
  storeFingerprints,
} from './db-fingerprint.ts';
import { DATABASE } from './etcd-db-files.ts';

/** The temporary file being written. Both etcd-ts and etcd remove a leftover one at startup. */
const TEMP_FILE = 'tmp-image-db';

export interface DatabaseFilePorts {
  readonly files: FileSystem;
  readonly logger: Logger;
  readonly writeState: WriteState;
}

/** The backend to export, and its write buffer. */
export interface WrittenState {
  readonly backend: Backend;
  readonly buffer: WriteBuffer;
}

export class DatabaseFile {
  readonly #directory: string;
  readonly #ports: DatabaseFilePorts;

  /** `directory` is the existing directory `member/snap`. */
  constructor(directory: string, ports: DatabaseFilePorts) {
    this.#directory = directory;
    this.#ports = ports;
  }

  /**
   * Durably exports everything applied so far, unless the file is already up to date. Rejects with
   * the errors of {@link WriteState}, and then leaves the previous file in place.
   */
  async write(state: WrittenState, how: Omit<StateWriting, 'path'>): Promise<void> {
    const { files, logger } = this.#ports;
    const { backend, buffer } = state;
    await buffer.flush();
    const previous = await readableFingerprint(`${this.#directory}/${DATABASE}`, files);
    const isKnown = previous !== undefined && (await isKnownDatabase(backend, previous));
    if (isKnown && previous.index === buffer.durableIndex) return;
    const path = `${this.#directory}/${TEMP_FILE}`;
    await files.background.remove(path);
    how.stop.throwIfAborted();
    const fields = {
      path: `${this.#directory}/${DATABASE}`,
      'consistent-index': buffer.durableIndex,
    };
    logger.info('writing the database file', fields);
    try {
      await this.#ports.writeState(backend, { ...how, path });
      await this.#renameIntoPlace(path, state, previous);
      logger.info('wrote the database file', fields);
    } catch (error) {
      await files.background.remove(path);
      throw error;
    }
  }

  /** The size so far of the file that {@link write} is writing; 0 if there is none. For shutdown. */
  get writtenBytes(): number {
    return this.#ports.files.stat(`${this.#directory}/${TEMP_FILE}`)?.sizeBytes ?? 0;
  }

  /**
   * Renames the new file into place. Both fingerprints are stored first, so that the backend
   * recognizes whichever file survives a crash.
   */
  async #renameIntoPlace(
    path: string,
    { buffer }: WrittenState,
    previous: DbFingerprint | undefined,
  ): Promise<void> {
    const { files } = this.#ports;
    const fingerprint = await fingerprintAt(path, files);
    storeFingerprints(buffer, previous === undefined ? [fingerprint] : [fingerprint, previous]);
    await buffer.flush();
    await files.background.rename(path, `${this.#directory}/${DATABASE}`);
    await files.background.syncDirectory(this.#directory);
  }
}

/** A database that cannot be read is replaced like any other outdated one. */
async function readableFingerprint(
  path: string,
  files: FileSystem,
): Promise<DbFingerprint | undefined> {
  if ((await files.background.stat(path)) === undefined) return undefined;
  try {
    return await fingerprintAt(path, files);
  } catch (error) {
    if (isUnreadable(error)) return undefined;
    throw error;
  }
}

async function fingerprintAt(path: string, files: FileSystem): Promise<DbFingerprint> {
  const opened = await files.background.open(path, 'read');
  try {
    return await readAsync(opened, (source) => {
      const file = BboltFile.open(source);
      return fingerprintOf(file, factsIn(file).index);
    });
  } catch (error) {
    throw withFilePath(error, path);
  } finally {
    await opened.close();
  }
}
