/** An ext4 file system on a loop device of its own, on which all writes can be made to hang. */
import { execFileSync } from 'node:child_process';
import { mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { skipWithout } from './prerequisites.ts';
import { temporaryFolder } from './processes.ts';

/** Why there can be no such disk here, or false if there can. */
export function freezableDiskSkipReason(): string | false {
  try {
    new FreezableDisk().dispose();
    return false;
  } catch (error) {
    return skipWithout('loop', 'needs root, a loop device and mkfs.ext4', error);
  }
}

export class FreezableDisk {
  /** A directory on it, which may be removed. */
  readonly folder: string;
  readonly #parent = temporaryFolder();
  readonly #mountPoint = join(this.#parent, 'mount');
  #isFrozen = false;

  constructor() {
    const image = join(this.#parent, 'image');
    mkdirSync(this.#mountPoint);
    try {
      execute('truncate', '--size=2G', image);
      execute('mkfs.ext4', '-q', image);
      execute('mount', '-o', 'loop', image, this.#mountPoint);
    } catch (error) {
      rmSync(this.#parent, { recursive: true });
      throw error;
    }
    this.folder = join(this.#mountPoint, 'member');
    mkdirSync(this.folder);
  }

  freeze(): void {
    execute('fsfreeze', '--freeze', this.#mountPoint);
    this.#isFrozen = true;
  }

  /** Must precede the end of a process that uses the disk: a hung write cannot be killed. */
  thaw(): void {
    if (this.#isFrozen) execute('fsfreeze', '--unfreeze', this.#mountPoint);
    this.#isFrozen = false;
  }

  dispose(): void {
    this.thaw();
    execute('umount', '--lazy', this.#mountPoint);
    rmSync(this.#parent, { recursive: true });
  }
}

function execute(command: string, ...args: string[]): void {
  execFileSync(command, args, { stdio: 'pipe' });
}
