/**
 * Removes files without waiting until the system has freed their blocks.
 *
 * Freeing takes up to 20 ms for a WAL segment, and a second for a state of 2 GB; a put would have
 * to wait for it. But a file that is open when its name is removed keeps its blocks until it is
 * closed, and Node can close files in its thread pool. After a crash the file system frees the
 * blocks by itself.
 */
import fs from 'node:fs';
import { join } from 'node:path';
import { CAN_UNLINK_OPEN_FILES } from './file-rules.ts';

/** Files that may be closing at a time, as each has a descriptor; others are freed at once. */
const FREEING_MAX = 64;
/** Files below this size are freed at once: that is quick. */
const SMALL_FILE_BYTES = 1 << 20;
/** How files are opened to keep their blocks: without following links or waiting at a pipe. */
const OPEN_FLAGS = fs.constants.O_RDONLY | fs.constants.O_NOFOLLOW | fs.constants.O_NONBLOCK;

export class BlockFreeing {
  /** How many files are closing now. */
  #files = 0;

  /** Removes a file. Throws as `unlinkSync` does. */
  unlink(path: string): void {
    const descriptor = this.#opened(path);
    try {
      fs.unlinkSync(path);
    } finally {
      if (descriptor !== undefined) this.#close(descriptor);
    }
  }

  /** Removes a file, or all files below a folder but no folders. Throws as `unlinkSync` does. */
  unlinkFiles(path: string): void {
    const found = fs.lstatSync(path, { throwIfNoEntry: false });
    if (found === undefined) return;
    if (!found.isDirectory()) this.unlink(path);
    else for (const name of fs.readdirSync(path)) this.unlinkFiles(join(path, name));
  }

  /** Opens a file to free its blocks later; undefined if they may as well be freed at once. */
  #opened(path: string): number | undefined {
    if (!CAN_UNLINK_OPEN_FILES || this.#files >= FREEING_MAX) return undefined;
    try {
      const { size } = fs.lstatSync(path);
      return size < SMALL_FILE_BYTES ? undefined : fs.openSync(path, OPEN_FLAGS);
    } catch {
      return undefined;
    }
  }

  #close(descriptor: number): void {
    this.#files++;
    fs.close(descriptor, () => {
      this.#files--;
    });
  }
}
