/**
 * The parts of the machine that taking in a snapshot needs: a file, and a state beside the current
 * one.
 */
import type { LogIndex } from '../../base/ids.ts';
import type { Backend } from '../../base/ports/backend.ts';

/**
 * A file that is written from its beginning to its end, off the main thread. Methods reject with
 * FileError.
 */
export interface GrowingFile {
  /** Resolves when the bytes may be reused; one call at a time. */
  append(bytes: Uint8Array): Promise<void>;
  /** Content and length are on disk when it resolves. */
  sync(): Promise<void>;
  close(): Promise<void>;
}

/** Creates a file of mode 0600; rejects with FILE_EXISTS when there is one. */
export type CreateFile = (path: string) => Promise<GrowingFile>;

/** A state that is being filled, beside the current one. */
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
  /**
   * Removes the former state, whose backend must be closed. If it comes to no end, the next start
   * does it.
   */
  removeFormer(yieldTurn: () => Promise<void>): Promise<void>;
  /** Closes the backend and removes its files; must not be called after `adopt`. */
  discard(): Promise<void>;
}

/** Begins a state beside the current one, whose lock must be held. */
export type StageState = () => Promise<StagedState>;

/** A state that is ready to be adopted. */
export type ReadyState = Pick<StagedState, 'backend' | 'adopt' | 'removeFormer'>;

/** Complete states beside the current one that wait to be installed. They survive a restart. */
export interface KeptStates {
  /** Whether there is one that ends with entry `index`. */
  has(index: LogIndex): boolean;
  /** Opens that state, one at a time; `removeThrough` then spares it. Rejects with BackendError. */
  open(index: LogIndex): Promise<ReadyState>;
  /** Removes the states that end with entry `index` or before. */
  removeThrough(index: LogIndex): Promise<void>;
}

export interface StateWriting {
  /** Path of the file, which is not there yet. */
  readonly path: string;
  /** Whether somebody waits for it; otherwise all other work of the machine goes first. */
  readonly isUrgent: boolean;
  /** Ends the writing before its time. */
  readonly stop: AbortSignal;
}

/**
 * Writes all that a backend holds at the call to a new database file, which is on disk when this
 * resolves. Rejects when the disk fails, the backend is closed, or it was stopped: then the file is
 * of no use, and may be there.
 */
export type WriteState = (backend: Backend, writing: StateWriting) => Promise<void>;
