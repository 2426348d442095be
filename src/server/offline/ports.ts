/** Interfaces to the machine for commands that work on the files of a stopped member. */
import type { Backend } from '../../base/ports/backend.ts';
import type { Clock } from '../../base/ports/clock.ts';
import type { FileSystem } from '../../base/ports/file-system.ts';
import type { Logger } from '../../base/ports/logger.ts';
import type { OpenBackend } from '../backend/state-dir.ts';
import type { NameResolver } from '../config/name-resolver.ts';
import type { FileLocks } from '../storage/file-locks.ts';

/** Enough to open a data directory. */
export interface StoppedPorts {
  readonly files: FileSystem;
  /**
   * Opens one store of our state (`member/kv/<n>`), and holds its lock. Rejects with BACKEND_LOCKED
   * while a member runs on it.
   */
  readonly openBackend: OpenBackend<Backend>;
  /** Tells whether a real etcd works on its files. */
  readonly locks: FileLocks;
  /** Waits while a real etcd works on a file, but not for ever; without it nothing is waited for. */
  readonly untilUnlocked?: (path: string) => Promise<void>;
}

/** All that a command of `etcdutl-ts` can use. */
export interface OfflinePorts extends StoppedPorts {
  /** Resolves in a later turn of the event loop: long work calls it now and then. */
  readonly yieldTurn: () => Promise<void>;
  readonly pause: (ms: number) => Promise<void>;
  /** Asks the operator a yes-or-no question; undefined without a terminal. */
  readonly confirm?: ((question: string) => Promise<boolean>) | undefined;
  /** Keeps etcd and etcd-ts away from a WAL until the returned function is called. Throws if one runs. */
  readonly lockWal?: (directory: string, logger: Logger) => () => void;
  readonly names: NameResolver;
  readonly clock: Clock;
}
