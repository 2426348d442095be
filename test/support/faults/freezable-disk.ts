/** An ext4 file system on a loop device of its own, whose writes can hang, and whose power can be cut. */
import { execFileSync } from 'node:child_process';
import { mkdirSync, rmdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { skipWithout } from '../prerequisites.ts';
import { temporaryFolder } from '../processes.ts';

/** Why there can be no such disk here, or false if there can. */
export function freezableDiskSkipReason(): string | false {
  try {
    new FreezableDisk().dispose();
    return false;
  } catch (error) {
    return skipWithout('loop', 'needs root, a loop device and mkfs.ext4', error);
  }
}

/** EXT4_IOC_SHUTDOWN without a flush of the journal, and only on the root of a loop device. */
const SHUT_DOWN = `
import fcntl, os, struct, sys
root = os.open(sys.argv[1], os.O_RDONLY)
if not os.path.ismount(sys.argv[1]) or os.major(os.fstat(root).st_dev) != 7: sys.exit('not a loop device')
fcntl.ioctl(root, 0x8004587D, struct.pack('I', 2))
`;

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

  /** Loses everything that is not synced. All calls fail until {@link powerOn}. */
  cutPower(): void {
    execute('python3', '-I', '-c', SHUT_DOWN, this.#mountPoint);
  }

  /** No process may be using the disk. */
  powerOn(): void {
    execute('umount', this.#mountPoint);
    // This also detaches the copies in other tests' mount namespaces, which would keep it alive.
    rmdirSync(this.#mountPoint);
    mkdirSync(this.#mountPoint);
    execute('mount', '-o', 'loop', join(this.#parent, 'image'), this.#mountPoint);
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
