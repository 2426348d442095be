/**
 * Locks the WAL as etcd does, with a write lock on segment files (`F_OFD_SETLK` on Linux), so that
 * the two exclude each other whichever starts first, across containers too.
 *
 * A starting etcd locks every segment from its newest snapshot on. One locked segment in that range
 * is therefore enough, and the lock has to move only when a snapshot is saved
 * (`docs/decisions/0004-data-directory-lock.md`).
 */
import { closeSync, existsSync, openSync, readdirSync } from 'node:fs';
import type { Logger } from '../../base/ports/logger.ts';
import { ServerError } from '../cluster/server-error.ts';
import { requirePackage } from './installed-files.ts';

/** Two, so that an etcd that listed the directory just before the lock moved still meets it. */
const SEGMENTS_LOCKED = 2;

interface LockAddon {
  /** Returns false if another open file holds a conflicting lock. */
  readonly tryLock: (descriptor: number) => boolean;
}

export class WalLock {
  readonly #directory: string;
  readonly #logger: Logger;
  /** Open descriptors by segment name. Closing one releases its lock. */
  readonly #held = new Map<string, number>();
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

  /** Moves the lock to the newest segments and closes purged ones, which frees their disk space. */
  follow(): void {
    const busy = this.#lockNewest();
    if (busy !== undefined) this.#logger.warn('failed to lock a WAL segment', { path: busy });
  }

  release(): void {
    this.#isReleased = true;
    this.#keepOnly([]);
  }

  /** Returns the path of a segment that another process has locked. */
  #lockNewest(): string | undefined {
    if (this.#isReleased || !existsSync(this.#directory)) return undefined;
    try {
      const segments = readdirSync(this.#directory).filter((name) => name.endsWith('.wal'));
      const newest = segments.sort().slice(-SEGMENTS_LOCKED);
      const busy = newest.find((name) => !this.#held.has(name) && !this.#lock(name));
      if (busy !== undefined) return `${this.#directory}/${busy}`;
      this.#keepOnly(newest);
    } catch (error) {
      const text = 'failed to lock the WAL; do not start etcd on this directory while etcd-ts runs';
      if (!this.#hasWarned) this.#logger.warn(text, { path: this.#directory, error });
      this.#hasWarned = true;
    }
    return undefined;
  }

  #lock(name: string): boolean {
    // Loaded here, not imported: on a platform without a prebuilt binary the member still starts.
    const { tryLock } = requirePackage('fs-native-extensions') as LockAddon;
    const descriptor = openSync(`${this.#directory}/${name}`, 'r+');
    try {
      if (tryLock(descriptor)) this.#held.set(name, descriptor);
    } finally {
      if (!this.#held.has(name)) closeSync(descriptor);
    }
    return this.#held.has(name);
  }

  #keepOnly(names: readonly string[]): void {
    for (const [name, descriptor] of this.#held) {
      if (names.includes(name)) continue;
      this.#held.delete(name);
      closeSync(descriptor);
    }
  }
}
