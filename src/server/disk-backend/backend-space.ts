/** Decides how much a backend may write to reclaim space, while leaving enough for commits. */

import { join } from 'node:path';
import { BackendError } from '../../base/ports/backend.ts';
import type { BackgroundFiles } from '../../base/ports/file-system.ts';
import { freeBytesAsync, noSpaceText } from '../platform/files/disk-space.ts';
import { SpaceReserve } from './space-reserve.ts';

const MIB = 1024 * 1024;
/** With this much free space, rows may be copied even though their old file is not freed yet. */
const PLENTY_BYTES = 128 * MIB;
/** Kept free for small commits of applied entries, in addition to what LevelDB needs. */
const HEADROOM_BYTES = MIB / 4;
/** The most that a LevelDB compaction (level 0 into level 1) writes before it removes its input. */
const MERGE_BYTES = 32 * MIB;
const LEVEL_FILE = /\.(?:ldb|log)$/;

export interface BackendSpaceOptions {
  /** Holds a {@link SpaceReserve} while the disk has plenty of space. */
  readonly keepsReserve?: boolean;
  /** Replaces the file system's count of free bytes; for tests. */
  readonly freeBytes?: () => number;
}

export class BackendSpace {
  readonly #directory: string;
  readonly #files: BackgroundFiles;
  readonly #freeBytes: () => Promise<number>;
  #reserve: SpaceReserve | undefined;

  constructor(directory: string, files: BackgroundFiles, options: BackendSpaceOptions) {
    this.#files = files;
    this.#directory = directory;
    this.#freeBytes = async () => options.freeBytes?.() ?? freeBytesAsync(directory);
    this.#reserve = options.keepsReserve === true ? new SpaceReserve(directory) : undefined;
  }

  /** To be called before a write that must not fail: releases or restores the reserve. */
  async prepareWrite(bytes: number): Promise<void> {
    if (this.#reserve === undefined) return;
    if ((await this.availableBytes(bytes)) >= bytes + PLENTY_BYTES) await this.#reserve?.acquire();
  }

  /** The bytes that can be written while plenty of space remains; negative if space is short. */
  async surplusBytes(): Promise<number> {
    return (await this.#freeBytes()) - PLENTY_BYTES;
  }

  async hasPlenty(): Promise<boolean> {
    return (await this.surplusBytes()) >= 0;
  }

  /**
   * The bytes that optional work may write. Releases the reserve if that is below `neededBytes`.
   */
  async availableBytes(neededBytes: number): Promise<number> {
    const free = await this.#freeBytes();
    if (free >= neededBytes + HEADROOM_BYTES + MERGE_BYTES)
      return free - HEADROOM_BYTES - MERGE_BYTES;
    const headroom = await this.#headroomBytes();
    // Measured again, since other files may have grown while LevelDB's were counted.
    const available = (await this.#freeBytes()) - headroom;
    if (available >= neededBytes || this.#reserve === undefined) return available;
    await this.#reserve.release();
    return (await this.#freeBytes()) - headroom;
  }

  /** The error for work that needs to write `bytes`, which are not available. */
  async noSpaceError(bytes: number): Promise<BackendError> {
    const cause = noSpaceText(bytes + (await this.#headroomBytes()), await this.#freeBytes());
    return new BackendError('BACKEND_NO_SPACE', `write ${this.#directory}: ${cause}`);
  }

  async close(): Promise<void> {
    const reserve = this.#reserve;
    this.#reserve = undefined;
    await reserve?.release();
  }

  /**
   * The space to keep free. LevelDB may rewrite its log and tables at any time, including at
   * startup, and rejects all later writes if that fails.
   */
  async #headroomBytes(): Promise<number> {
    let levelBytes = 0;
    try {
      const names = await this.#files.list(this.#directory);
      for (const name of names.filter((one) => LEVEL_FILE.test(one))) {
        if (levelBytes >= MERGE_BYTES) break;
        levelBytes += (await this.#files.stat(join(this.#directory, name)))?.sizeBytes ?? 0;
      }
    } catch {
      levelBytes = MERGE_BYTES;
    }
    return HEADROOM_BYTES + Math.min(levelBytes, MERGE_BYTES);
  }
}
