/** The contract between a store and the other threads that read it. */

/** The main thread's handle on another thread that reads its store. */
export interface StoreReader {
  /** Asks the thread to close the store; resolves when it has. */
  release(): Promise<void>;
}

/** A store that several threads of this process may have open. */
export interface SharedStore {
  /**
   * Registers `reader` until `removeReader`. Returns the directory, which the other thread must
   * open in mode `shared`.
   */
  addReader(reader: StoreReader): string;
  removeReader(reader: StoreReader): void;
}
