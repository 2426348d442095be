/**
 * Removes files without waiting for the kernel to free their blocks.
 *
 * Freeing takes up to 20 ms for a WAL segment and a second for a 2 GB backend, and would delay
 * puts. A file that is unlinked while open keeps its blocks until it is closed, and Node can close
 * files in its thread pool. After a crash the file system frees the blocks by itself.
 */
import fs from 'node:fs';
import { join } from 'node:path';
import { CAN_UNLINK_OPEN_FILES } from './file-rules.ts';

/** Limits background closes, since each holds a descriptor. Further files are freed inline. */
const FREEING_MAX = 64;
/** Smaller files are freed inline, which is fast enough. */
const SMALL_FILE_BYTES = 1 << 20;
/** Opening must neither follow a symbolic link nor block on a FIFO. */
const OPEN_FLAGS = fs.constants.O_RDONLY | fs.constants.O_NOFOLLOW | fs.constants.O_NONBLOCK;

export class BlockFreeing {
  #closingCount = 0;

  /** Removes a file. Throws as `unlinkSync` does. */
  unlink(path: string): void {
    const descriptor = this.#holdOpen(path);
    try {
      fs.unlinkSync(path);
    } finally {
      if (descriptor !== undefined) this.#close(descriptor);
    }
  }

  /** Unlinks a file, or all files under a directory, but no directory. Throws like `unlinkSync`. */
  unlinkFiles(path: string): void {
    const found = fs.lstatSync(path, { throwIfNoEntry: false });
    if (found === undefined) return;
    if (!found.isDirectory()) this.unlink(path);
    else for (const name of fs.readdirSync(path)) this.unlinkFiles(join(path, name));
  }

  /** Opens a file so that its blocks are freed later. Returns undefined to free them inline. */
  #holdOpen(path: string): number | undefined {
    if (!CAN_UNLINK_OPEN_FILES || this.#closingCount >= FREEING_MAX) return undefined;
    try {
      const { size } = fs.lstatSync(path);
      return size < SMALL_FILE_BYTES ? undefined : fs.openSync(path, OPEN_FLAGS);
    } catch {
      return undefined;
    }
  }

  #close(descriptor: number): void {
    this.#closingCount++;
    fs.close(descriptor, () => {
      this.#closingCount--;
    });
  }
}
