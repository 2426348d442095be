/** Disk space that a backend holds back, so that it can still reclaim space on a full disk. */
import { randomBytes } from 'node:crypto';
import fs from 'node:fs';
import { join } from 'node:path';
import { tryFallocate } from '../platform/fallocate.ts';
import { FILE_MODE } from '../platform/node-file-system.ts';

const RESERVE_BYTES: number = 8 * 1024 * 1024;

/** The reserve is an open file without a name: it is never copied, and is freed when the process exits. */
export class SpaceReserve {
  readonly #path: string;
  #descriptor: number | undefined;
  #hasFailed = false;

  /** The caller must hold the lock of `directory`. */
  constructor(directory: string) {
    this.#path = join(directory, 'reserve.tmp');
  }

  /**
   * Takes the space, unless it is held already. After a failure there is no reserve:
   * under a disk quota, each further attempt would use up the quota for a moment.
   */
  acquire(): void {
    if (this.#descriptor !== undefined || this.#hasFailed) return;
    try {
      this.#descriptor = fs.openSync(this.#path, 'w', FILE_MODE);
      fs.unlinkSync(this.#path);
      if (tryFallocate(this.#descriptor, 0, RESERVE_BYTES)) return;
      // Zeros would take no space on a file system that compresses.
      fs.writeFileSync(this.#descriptor, randomBytes(RESERVE_BYTES));
    } catch {
      this.#hasFailed = true;
      this.release();
    }
  }

  /** Gives the space back; false if none was held. */
  release(): boolean {
    const descriptor = this.#descriptor;
    if (descriptor === undefined) return false;
    this.#descriptor = undefined;
    try {
      fs.closeSync(descriptor);
    } catch {
      // NFS reports failed writes here. The descriptor is closed anyway, and the bytes are not needed.
    }
    return true;
  }
}
