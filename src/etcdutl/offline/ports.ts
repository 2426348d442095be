/** The injected dependencies of the offline commands. */
import type { Backend } from '../../base/ports/backend.ts';
import type { Clock } from '../../base/ports/clock.ts';
import type { FileSystem } from '../../base/ports/file-system.ts';
import type { Logger } from '../../base/ports/logger.ts';
import type { NameResolver } from '../../member/config/name-resolver.ts';
import type { FileLocks } from '../../member/data-dir/file-locks.ts';
import type { ShadowOptions } from '../../server/disk-backend/shadow-backend.ts';
import type { Gift } from '../../server/platform/files/give-to-owner.ts';

/** The dependencies needed to open a data directory. */
export interface StoppedPorts {
  readonly files: FileSystem;
  /**
   * Opens and locks an etcd-ts backend (`member/kv/<n>`). Rejects with BACKEND_LOCKED if a member
   * is running on it. With `shadow`, nothing is written to `directory`.
   */
  readonly openBackend: (
    directory: string,
    mode: 'create' | 'existing',
    shadow?: ShadowOptions,
  ) => Promise<Backend>;
  /** Detects a running etcd by its file locks. */
  readonly locks: FileLocks;
  /** Waits, with a timeout, for etcd to unlock a file. If absent, a locked file fails at once. */
  readonly untilUnlocked?: ((path: string) => Promise<void>) | undefined;
}

/** All that a command of `etcdutl-ts` can use. */
export interface OfflinePorts extends StoppedPorts {
  /** Yields to the event loop. Long-running work calls it periodically. */
  readonly yieldTurn: () => Promise<void>;
  readonly pause: (ms: number) => Promise<void>;
  /** Asks the operator a yes-or-no question; undefined without a terminal. */
  readonly confirm?: ((question: string) => Promise<boolean>) | undefined;
  /** Locks a WAL against etcd and etcd-ts, and returns the unlock function. Throws if in use. */
  readonly lockWal?: (directory: string, logger: Logger) => () => void;
  /** Whether a path is a mount point or a symbolic link. */
  readonly isMountOrLink?: (path: string) => boolean;
  /** If root runs this, gives files to the owner of `model`. Throws a system error. */
  readonly giveToOwner?: (model: string, gift: Gift) => void;
  /** Hashes the first `bytes` of a file on another thread. Resolves to undefined if that fails. */
  readonly sha256InThread?: (path: string, bytes: number) => Promise<Uint8Array | undefined>;
  readonly names: NameResolver;
  readonly clock: Clock;
}
