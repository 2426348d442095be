/** A file system of its own in memory, of a size that can be filled, changed and made read-only. */

import { execFileSync } from 'node:child_process';
import { mkdirSync, rmdirSync, statfsSync } from 'node:fs';
import { join } from 'node:path';
import { skipWithout } from '../prerequisites.ts';
import { temporaryFolder } from '../processes.ts';

/** Why there can be no such disk here, or false when there can. */
export function smallDiskSkipReason(): string | false {
  try {
    new SmallDisk(1).dispose();
    return false;
  } catch (error) {
    return skipWithout('root', 'needs to mount: Linux and root', error);
  }
}

export class SmallDisk {
  /** A folder on it, which may be removed. */
  readonly folder: string;
  readonly #path = temporaryFolder();

  constructor(mebibytes: number) {
    const options = ['-t', 'tmpfs', '-o', `size=${mebibytes}m`, 'tmpfs', this.#path];
    try {
      execFileSync('mount', options, { stdio: 'pipe' });
    } catch (error) {
      rmdirSync(this.#path);
      throw error;
    }
    this.folder = join(this.#path, 'member');
    mkdirSync(this.folder);
  }

  get freeBytes(): number {
    const { bavail, bsize } = statfsSync(this.#path);
    return bavail * bsize;
  }

  /** Resizes the disk so that no more than `bytes` are free. */
  leaveFree(bytes: number): void {
    const { bsize } = statfsSync(this.#path);
    // A running member may write between the measurement and the remount, which then fails or
    // leaves the wrong amount free.
    for (;;) {
      const used = this.#usedBlocks();
      try {
        this.#remount(`size=${(used + Math.floor(bytes / bsize)) * bsize}`);
        if (this.#usedBlocks() === used) return;
      } catch (error) {
        if (this.#usedBlocks() === used) throw error;
      }
    }
  }

  resize(mebibytes: number): void {
    this.#remount(`size=${mebibytes}m`);
  }

  /** Not while a file on it is open for writing. */
  makeReadOnly(): void {
    this.#remount('ro');
  }

  makeWritable(): void {
    this.#remount('rw');
  }

  dispose(): void {
    execFileSync('umount', ['--lazy', this.#path], { stdio: 'pipe' });
    rmdirSync(this.#path);
  }

  #usedBlocks(): number {
    const { blocks, bfree } = statfsSync(this.#path);
    return blocks - bfree;
  }

  #remount(option: string): void {
    execFileSync('mount', ['-o', `remount,${option}`, this.#path], { stdio: 'pipe' });
  }
}
