/** The I/O interfaces for receiving a snapshot: an append-only file, and a staged backend. */
import type { LogIndex } from '../../base/ids.ts';
import type { Backend } from '../../base/ports/backend.ts';

/** An append-only file, written off the main thread. Methods reject with FileError. */
export interface GrowingFile {
  /** Resolves when the bytes may be reused; one call at a time. */
  append(bytes: Uint8Array): Promise<void>;
  /** Content and length are on disk when it resolves. */
  sync(): Promise<void>;
  close(): Promise<void>;
}

/** Creates a file of mode 0600; rejects with FILE_EXISTS if the path exists. */
export type CreateFile = (path: string) => Promise<GrowingFile>;

/** A new backend that is being filled while the current one stays in use. */
export interface StagedState {
  /**
   * Holds the new state, and is empty at first. `adopt` does not close it: it is the current
   * backend from then on.
   */
  readonly backend: Backend;
  readonly directory: string;
  /**
   * Closes the backend, which is complete up to entry `index`, and makes it one of the
   * {@link KeptStates}; durable when it resolves. Only `discard` may follow, if it rejects.
   */
  keep(index: LogIndex): Promise<void>;
  /**
   * Makes this the state that the next start opens; durable when it resolves. If it rejects, the
   * next start may open either of the two: the member must stop.
   */
  adopt(): Promise<void>;
  /** Deletes the previous backend, which must be closed. If interrupted, the next start does it. */
  removePrevious(yieldTurn: () => Promise<void>): Promise<void>;
  /** Closes the backend and removes its files; must not be called after `adopt`. */
  discard(): Promise<void>;
}

/** Creates an empty staged backend. The caller must hold the current backend's lock. */
export type StageState = () => Promise<StagedState>;

/** A state that is ready to be adopted. */
export type ReadyState = Pick<StagedState, 'backend' | 'adopt' | 'removePrevious'>;

/**
 * Fully received backends that are waiting to be installed. They survive a restart. Calls must not
 * overlap.
 */
export interface KeptStates {
  /** Whether a kept state has the consistent index `index`. */
  has(index: LogIndex): Promise<boolean>;
  /**
   * Opens the state at `index`, which protects it from `removeThrough`. Only one may be open at a
   * time. Rejects with BackendError.
   */
  open(index: LogIndex): Promise<ReadyState>;
  /** Removes the kept states whose consistent index is at most `index`. */
  removeThrough(index: LogIndex): Promise<void>;
}

export interface StateWriting {
  /** The file to create. It must not exist. */
  readonly path: string;
  /** Whether the member has stopped serving. If not, requests have priority. */
  readonly isAtStop: boolean;
  /** Aborts the write. */
  readonly stop: AbortSignal;
}

/**
 * Writes a point-in-time copy of the backend to a new bbolt file, durable when this resolves.
 * Rejects on a disk error, a closed backend or an abort, and may then leave an unusable file.
 */
export type WriteState = (backend: Backend, writing: StateWriting) => Promise<void>;
