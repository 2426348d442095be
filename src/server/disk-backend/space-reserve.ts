/** Disk space that a backend reserves, so that it can still reclaim space on a full disk. */

import { randomBytes } from 'node:crypto';
import { type FileHandle, open, unlink } from 'node:fs/promises';
import { join } from 'node:path';
import { SerialQueue } from '../../base/serial-queue.ts';
import { tryFallocateAsync } from '../platform/files/fallocate.ts';
import { CAN_UNLINK_OPEN_FILES } from '../platform/files/file-rules.ts';
import { FILE_MODE } from '../platform/files/node-file-system.ts';

const RESERVE_BYTES: number = 8 * 1024 * 1024;

/** The reserve is an open, unlinked file: it is never copied, and is freed on process exit. */
export class SpaceReserve {
  readonly #path: string;
  readonly #changes = new SerialQueue();
  #file: FileHandle | undefined;
  #hasFailed = false;

  /** The caller must hold the lock of `directory`. */
  constructor(directory: string) {
    this.#path = join(directory, 'reserve.tmp');
  }

  /**
   * Allocates the space, unless it is already held. A failure is never retried: under a disk quota,
   * each attempt would briefly exhaust the quota.
   */
  acquire(): Promise<void> {
    return this.#changes.run(async () => {
      if (this.#file !== undefined || this.#hasFailed || !CAN_UNLINK_OPEN_FILES) return;
      try {
        this.#file = await open(this.#path, 'w', FILE_MODE);
        await unlink(this.#path);
        if (await tryFallocateAsync(this.#file, RESERVE_BYTES)) return;
        // Zeros would take no space on a file system that compresses.
        await this.#file.writeFile(randomBytes(RESERVE_BYTES));
      } catch {
        this.#hasFailed = true;
        await this.#close();
      }
    });
  }

  /** Frees the space, if it is held. */
  release(): Promise<void> {
    return this.#changes.run(() => this.#close());
  }

  async #close(): Promise<void> {
    // NFS reports failed writes here. The descriptor is closed anyway, and the data is filler.
    await this.#file?.close().catch(() => undefined);
    this.#file = undefined;
  }
}
