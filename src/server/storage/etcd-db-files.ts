/**
 * The database files of the real etcd that had this data directory before: finds, opens and removes
 * them. Its log and its .snap files are no part of them: they go on as ours.
 */
import { dirname } from 'node:path';
import type { LogIndex } from '../../base/ids.ts';
import { FileError, type FileSystem } from '../../base/ports/file-system.ts';
import type { Logger } from '../../base/ports/logger.ts';
import { snapshotFileName } from '../snapshot/received-snapshots.ts';
import { type OpenedSnapshot, openSnapshot } from '../snapshot/snapshot-file.ts';
import { type DbFingerprint, printOf } from './db-fingerprint.ts';

export const DATABASE = 'db';
/** The transaction number in a file that etcd-ts wrote. etcd commits further ones when it starts. */
const NEW_FILE_TXID = 2;
/**
 * Names of the database, of snapshots from other members, and of what a defragmentation left
 * unfinished.
 */
const FORMER_NAME = /^(?:db|[0-9a-f]{16}\.snap\.db|db\.tmp\..*)$/;

export class EtcdDbFiles {
  readonly #directory: string;
  readonly #files: FileSystem;
  readonly #logger: Logger;
  /** The files that there were at the start: snapshots that come later are ours. */
  readonly #names: readonly string[];

  /** Finds what there is in the folder `member/snap`; undefined when there is no database in it. */
  static find(directory: string, files: FileSystem, logger: Logger): EtcdDbFiles | undefined {
    if (files.stat(`${directory}/${DATABASE}`) === undefined) return undefined;
    return new EtcdDbFiles(directory, files, logger);
  }

  private constructor(directory: string, files: FileSystem, logger: Logger) {
    this.#directory = directory;
    this.#files = files;
    this.#logger = logger;
    this.#names = files.list(directory).filter((name) => FORMER_NAME.test(name));
  }

  /** The folder that they lie in, and our state beside them. */
  get memberDirectory(): string {
    return dirname(this.#directory);
  }

  get database(): string {
    return `${this.#directory}/${DATABASE}`;
  }

  /** The fingerprint of the database. Throws BboltError and SnapshotError. */
  get print(): DbFingerprint {
    const snapshot = this.open();
    if (snapshot === undefined) return { index: 0, digest: '' };
    try {
      return printOf(snapshot.file, snapshot.facts.index);
    } finally {
      snapshot.close();
    }
  }

  /** Whether etcd-ts wrote the database at a stop, and no etcd has opened it since. */
  get isUntouchedCopy(): boolean {
    const snapshot = this.open();
    if (snapshot === undefined) return false;
    try {
      const { meta, sizeBytes, source } = snapshot.file;
      // A file from `snapshot save` is longer, by its digest.
      return meta.txid === NEW_FILE_TXID && source.sizeBytes() === sizeBytes;
    } finally {
      snapshot.close();
    }
  }

  /** Renames the database to `db.broken`, and returns that path. Throws FileError. */
  setAside(): string {
    const aside = `${this.database}.broken`;
    this.#files.rename(this.database, aside);
    this.#files.syncDirectory(this.#directory);
    return aside;
  }

  /** The database, to be closed; undefined when etcd died before it had written anything into it. */
  open(): OpenedSnapshot | undefined {
    const isEmpty = this.#files.stat(this.database)?.sizeBytes === 0;
    return isEmpty ? undefined : openSnapshot(this.#files, this.database);
  }

  /** Path of the snapshot from another member that ends with entry `index`, if there is one. */
  snapshotAt(index: LogIndex): string | undefined {
    const name = snapshotFileName(index);
    return this.#names.includes(name) ? `${this.#directory}/${name}` : undefined;
  }

  /**
   * Removes the files, for good when it returns. To be called when our own state on disk has all
   * that they have. When the disk refuses, that is logged, and the next start tries again.
   */
  remove(): void {
    try {
      // The database last: while it is there, a start knows that there may be others.
      const inOrder = [...this.#names.filter((name) => name !== DATABASE), DATABASE];
      for (const name of inOrder) {
        const path = `${this.#directory}/${name}`;
        // A snapshot that a newer one has made useless is gone already.
        if (this.#files.stat(path) === undefined) continue;
        this.#files.remove(path);
        this.#files.syncDirectory(this.#directory);
      }
      this.#logger.info('removed the database of etcd, which is taken over', {
        folder: this.#directory,
        files: inOrder,
      });
    } catch (error) {
      if (!(error instanceof FileError)) throw error;
      this.#logger.error('could not remove the database of etcd', { error });
    }
  }
}
