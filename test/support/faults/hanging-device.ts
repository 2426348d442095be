/**
 * An ext4 file system on a block device that can hang: a loop device whose image is reached through
 * `bindfs`, which is paused. Unlike `fsfreeze`, that also stops reads and the journal.
 */
import { type ChildProcess, execFileSync, spawn, spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { skipWithout } from '../prerequisites.ts';
import { temporaryFolder } from '../processes.ts';
import { until } from '../until.ts';
import { freezableDiskSkipReason } from './freezable-disk.ts';

export function hangingDeviceSkipReason(): string | false {
  const hasFuse = existsSync('/dev/fuse') && spawnSync('bindfs', ['--version']).status === 0;
  return hasFuse ? freezableDiskSkipReason() : skipWithout('fuse', 'needs /dev/fuse and bindfs');
}

export class HangingDevice {
  readonly #parent = temporaryFolder();
  /** A directory on it, which may be removed. */
  readonly folder: string = join(this.#parent, 'mount/member');
  #daemon: ChildProcess | undefined;

  async mount(): Promise<void> {
    this.#shell('mkdir store fuse mount; truncate --size=2G store/image; mkfs.ext4 -q store/image');
    this.#daemon = spawn('bindfs', ['-f', 'store', 'fuse'], { cwd: this.#parent, stdio: 'ignore' });
    await until('bindfs serves', () => existsSync(join(this.#parent, 'fuse/image')));
    // Without direct I/O, the image's own page cache would serve reads.
    this.#shell(
      'mount -o loop fuse/image mount; losetup --direct-io=on $(findmnt -no SOURCE mount)',
    );
    mkdirSync(this.folder);
  }

  /** First evicts the files from the page cache, and then calls `refill`. */
  hang(refill?: () => void): void {
    this.#shell(
      'find mount -ignore_readdir_race -type f -exec dd if={} iflag=nocache count=0 status=none ";"',
    );
    refill?.();
    this.pause();
  }

  pause(): void {
    this.#daemon?.kill('SIGSTOP');
  }

  /** Must precede the end of a process that uses the device: a hung call cannot be killed. */
  resume(): void {
    this.#daemon?.kill('SIGCONT');
  }

  /** `bindfs` exits once the loop device has released its image. After Ctrl-C, it has unmounted already. */
  dispose(): void {
    this.resume();
    this.#daemon?.unref();
    this.#shell(
      'umount --lazy mount; if grep -q " $(pwd -P)/fuse " /proc/mounts; then umount --lazy fuse; fi',
    );
    rmSync(this.#parent, { recursive: true });
  }

  #shell(script: string): void {
    execFileSync('sh', ['-ec', script], { cwd: this.#parent, stdio: 'pipe' });
  }
}
