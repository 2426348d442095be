/**
 * Locks the WAL as etcd does, with a write lock on segment files (`F_OFD_SETLK` on Linux), so that
 * the two exclude each other whichever starts first, across containers too.
 *
 * A starting etcd locks every segment from its newest snapshot on. One locked segment in that range
 * is therefore enough, and the lock moves when a segment is created
 * (`docs/decisions/0004-data-directory-lock.md`).
 */

import { close, closeSync, existsSync, open, openSync, readdirSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { promisify } from 'node:util';
import type { Logger } from '../../../base/ports/logger.ts';
import { SerialQueue } from '../../../base/serial-queue.ts';
import { ServerError } from '../../../member/cluster/server-error.ts';
import { requirePackage } from '../installed-files.ts';
import { HAS_ADVISORY_LOCKS } from './file-rules.ts';

/** Two, so that an etcd that listed the directory just before the lock moved still hits a lock. */
const SEGMENTS_LOCKED = 2;

export interface LockAddon {
  /** Returns false if another open file holds a conflicting lock. */
  readonly tryLock: (descriptor: number, options?: { shared: boolean }) => boolean;
}

export class WalLock {
  readonly #directory: string;
  readonly #logger: Logger;
  /** Open descriptors by path. Closing one releases its lock. */
  readonly #held = new Map<string, number>();
  readonly #moves = new SerialQueue();
  #isReleased = false;
  #hasWarned = false;

  constructor(directory: string, logger: Logger) {
    this.#directory = directory;
    this.#logger = logger;
  }

  /**
   * Locks the newest segments, if there are any. Throws SERVER_START_REFUSED if another process has
   * locked one. Where locks are not supported, it logs a warning and returns.
   */
  acquire(): void {
    const busy = this.#lockNewest();
    if (busy === undefined) return;
    const text = `${busy} is in use by another process: is etcd or etcd-ts running on this directory?`;
    throw new ServerError('SERVER_START_REFUSED', text);
  }

  /**
   * Moves the lock to the newest segments and closes purged ones, which frees their disk space.
   * Does not block on the disk, and never rejects.
   */
  follow(): Promise<void> {
    return this.#moves.run(() => this.#move()).catch((error: unknown) => this.#warn(error));
  }

  release(): void {
    this.#isReleased = true;
    for (const descriptor of this.#dropExcept([])) closeSync(descriptor);
  }

  /** Returns the path of a segment that another process has locked. */
  #lockNewest(): string | undefined {
    if (this.#isReleased || !existsSync(this.#directory)) return undefined;
    try {
      for (const path of this.#newest(readdirSync(this.#directory))) {
        if (!this.#held.has(path) && !this.#lock(path, openSync(path, 'r+'))) return path;
      }
    } catch (error) {
      this.#warn(error);
    }
    return undefined;
  }

  async #move(): Promise<void> {
    const newest = this.#newest(await readdir(this.#directory));
    for (const path of newest.filter((one) => !this.#held.has(one))) {
      const descriptor = await promisify(open)(path, 'r+');
      if (this.#isReleased) return closeSync(descriptor);
      if (!this.#lock(path, descriptor))
        return this.#logger.warn('failed to lock a WAL segment', { path });
    }
    await Promise.all(this.#dropExcept(newest).map((descriptor) => promisify(close)(descriptor)));
  }

  #newest(names: readonly string[]): string[] {
    // LevelDB's lock still keeps a second etcd-ts out.
    if (!HAS_ADVISORY_LOCKS) return [];
    const segments = names.filter((name) => name.endsWith('.wal')).sort();
    return segments.slice(-SEGMENTS_LOCKED).map((name) => `${this.#directory}/${name}`);
  }

  /** Takes ownership of `descriptor`. */
  #lock(path: string, descriptor: number): boolean {
    try {
      // Loaded here, not imported: on a platform without a prebuilt binary the member still starts.
      const { tryLock } = requirePackage('fs-native-extensions') as LockAddon;
      if (tryLock(descriptor)) this.#held.set(path, descriptor);
    } finally {
      if (!this.#held.has(path)) closeSync(descriptor);
    }
    return this.#held.has(path);
  }

  /** Returns the descriptors of all other segments, which the caller must close. */
  #dropExcept(paths: readonly string[]): number[] {
    const dropped = [...this.#held].filter(([path]) => !paths.includes(path));
    for (const [path] of dropped) this.#held.delete(path);
    return dropped.map(([, descriptor]) => descriptor);
  }

  #warn(error: unknown): void {
    if (this.#hasWarned || this.#isReleased) return;
    this.#hasWarned = true;
    const text = 'failed to lock the WAL; do not start etcd on this directory while etcd-ts runs';
    this.#logger.warn(text, { path: this.#directory, error });
  }
}
